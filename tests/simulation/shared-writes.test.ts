// Any zone accepts writes to a spread namespace: the home zone applies them, and the response matches what the
// receiving zone then shows.

import { deepEqual, equal, match, notEqual } from 'node:assert/strict';
import { writeResponse } from '../../actors/api/federation/write-protocol.ts';
import type { ForwardedWriteResponse } from '../../actors/api/federation/write-protocol.ts';
import { requestFromZone } from '../../mesh/index.ts';
import type { Result } from '../../runtime/index.ts';
import { call, type ApiAnswer, type ApiCall } from './api-client.ts';
import { raiseZones, type TiedZones } from './federated-zones.ts';

const SHOP = '/api/v1/namespaces/shop';
const MAPS = `${SHOP}/configmaps`;
const RBAC = '/apis/rbac.authorization.k8s.io/v1';

describe('a write in a spread namespace', function () {
  let zones: TiedZones;

  const ask = async (zone: string, method: ApiCall['method'], path: string, body?: unknown) => {
    let answer: ApiAnswer | undefined;
    void call(zones.of(zone), zones.of(zone).up()[0]!, { method, path, body }).then(
      (answered) => (answer = answered),
    );
    await zones.until(`${method} ${path} is answered`, () => answer !== undefined, 20_000);
    return answer!;
  };

  /** Paris is the home zone of `shop`. */
  before(async () => {
    zones = await raiseZones(11, { office: 2, paris: 3 });
    equal((await ask('paris', 'POST', '/api/v1/namespaces', named('shop'))).status, 201);
    const placements = '/apis/skein.dev/v1/namespaces/shop/placements';
    equal((await ask('paris', 'POST', placements, named('placement'))).status, 201);
    const isThere = () =>
      zones.of('office').up()[0]!.life.peer.objects.view.get('Namespace', '', 'shop') !== undefined;
    await zones.until('office has the namespace', isThere, 60_000);
  });
  const named = (name: string) => ({ metadata: { name } });

  it('is refused until somebody at its home gives rights to that name, and says so', async () => {
    const refused = await ask('office', 'POST', MAPS, named('settings'));
    equal(refused.status, 403);
    match(refused.body.message, /User "zone:office:admin" cannot create resource "configmaps"/);
    match(refused.warnings.join(), /zone paris authorizes .* knows you as zone:office:admin/);
    const binding = {
      metadata: { name: 'office' },
      subjects: [{ kind: 'Group', name: 'zone:office:system:masters' }],
      roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name: 'admin' },
    };
    equal((await ask('paris', 'POST', `${RBAC}/clusterrolebindings`, binding)).status, 201);
    equal((await ask('office', 'POST', MAPS, named('settings'))).status, 201);
  });

  it('is answered with the object as the asked zone shows it', async () => {
    const created = await ask('office', 'POST', MAPS, { ...named('a'), data: { a: '1' } });
    equal(created.status, 201);
    deepEqual((await ask('office', 'GET', `${MAPS}/a`)).body, created.body);
    const there = (await ask('paris', 'GET', `${MAPS}/a`)).body;
    equal(there.metadata.uid, created.body.metadata.uid);
    notEqual(there.metadata.resourceVersion, created.body.metadata.resourceVersion);
    const patched = await ask('office', 'PATCH', `${MAPS}/a`, { data: { a: '2' } });
    equal(patched.body.data?.a, '2', JSON.stringify(patched));
    deepEqual((await ask('office', 'GET', `${MAPS}/a`)).body, patched.body);
  });

  it('succeeds only from the version that its client has seen', async () => {
    const seen = (await ask('office', 'POST', MAPS, { ...named('b'), data: { a: '1' } })).body;
    const next = { ...seen, data: { a: '2' } };
    const written = await ask('office', 'PUT', `${MAPS}/b`, next);
    equal(written.status, 200);
    const late = await ask('office', 'PUT', `${MAPS}/b`, { ...seen, data: { a: '3' } });
    equal(late.status, 409);
    equal(late.body.reason, 'Conflict');
    const precondition = { preconditions: { resourceVersion: seen.metadata.resourceVersion } };
    equal((await ask('office', 'DELETE', `${MAPS}/b`, precondition)).status, 409);
    equal((await ask('office', 'GET', `${MAPS}/b`)).body.data.a, '2');
    const { resourceVersion } = written.body.metadata;
    const current = { preconditions: { resourceVersion } };
    equal((await ask('office', 'DELETE', `${MAPS}/b`, current)).status, 200);
    equal((await ask('office', 'GET', `${MAPS}/b`)).status, 404);
    equal((await ask('paris', 'GET', `${MAPS}/b`)).status, 404);
  });

  it('may be a Service read and sent back whole, though each zone has addresses of its own', async () => {
    const service = { ...named('web'), spec: { ports: [{ port: 80 }], selector: { app: 'web' } } };
    const seen = (await ask('office', 'POST', `${SHOP}/services`, service)).body;
    const next = { ...seen, spec: { ...seen.spec, selector: { app: 'shop' } } };
    const written = await ask('office', 'PUT', `${SHOP}/services/web`, next);
    equal(written.body.spec?.selector.app, 'shop', JSON.stringify(written.body));
    equal(written.body.spec.clusterIP, seen.spec.clusterIP);
  });

  it('may scale, and changes nothing in a dry run', async () => {
    const DEPLOYMENTS = '/apis/apps/v1/namespaces/shop/deployments';
    const labels = { app: 'web' };
    const template = {
      metadata: { labels },
      spec: { containers: [{ name: 'web', image: 'web' }] },
    };
    const spec = { replicas: 0, selector: { matchLabels: labels }, template };
    const made = await ask('office', 'POST', DEPLOYMENTS, { ...named('web'), spec });
    equal(made.status, 201, JSON.stringify(made.body));
    const scaled = await ask('office', 'PATCH', `${DEPLOYMENTS}/web/scale`, {
      spec: { replicas: 2 },
    });
    equal(scaled.body.kind, 'Scale', JSON.stringify(scaled));
    equal((await ask('paris', 'GET', `${DEPLOYMENTS}/web`)).body.spec.replicas, 2);
    const tried = await ask('office', 'PATCH', `${DEPLOYMENTS}/web?dryRun=All`, {
      spec: { replicas: 5 },
    });
    equal(tried.body.spec.replicas, 5);
    const now = (await ask('office', 'GET', `${DEPLOYMENTS}/web`)).body;
    equal(now.spec.replicas, 2);
  });

  it('of a Pod stays where it was asked for', async () => {
    const pod = { ...named('own'), spec: { containers: [{ name: 'a', image: 'a' }] } };
    equal((await ask('office', 'POST', `${SHOP}/pods`, pod)).status, 201);
    equal((await ask('paris', 'GET', `${SHOP}/pods/own`)).status, 404);
  });

  it('is all that a zone may ask of another, whatever rights its users have there', async () => {
    const { life } = zones.of('office').up()[0]!;
    const tried = [
      ['GET', MAPS],
      ['POST', '/api/v1/namespaces/default/configmaps'],
      ['POST', '/apis/skein.dev/v1/tokens'],
      ['POST', `${SHOP}/pods`],
    ];
    for (const [method, path] of tried) {
      const user = { name: 'admin', groups: ['system:masters'] };
      const body = Buffer.from(JSON.stringify(named('x')));
      let answer: Result<ForwardedWriteResponse> | undefined;
      void requestFromZone(life.peer.federation, life.host.clock, {
        zone: 'paris',
        service: 'write',
        ask: {},
        message: { method, path, query: '', headers: {}, body, user },
        answer: writeResponse,
        withinMs: 5_000,
      }).then((answered) => (answer = answered));
      await zones.until('paris answers', () => answer !== undefined, 10_000);
      equal(answer!.ok && answer!.value.status, 403);
    }
  });

  it('is refused at once with what to do while its home is silent', async () => {
    zones.cut('office', 'paris');
    const isSilent = () =>
      zones.of('office').up()[0]!.life.peer.federation.zones()[0]?.isReachable === false;
    await zones.until('paris is silent', isSilent, 20_000);
    const refused = await ask('office', 'PATCH', `${MAPS}/a`, { data: { a: '3' } });
    equal(refused.status, 503);
    match(
      refused.body.message,
      /zone paris, the home zone of .* has been unreachable since .*nothing was changed/,
    );
    zones.heal();
    await zones.until('paris is heard', () => !isSilent(), 30_000);
    equal((await ask('office', 'PATCH', `${MAPS}/a`, { data: { a: '4' } })).body.data.a, '4');
  });
});
