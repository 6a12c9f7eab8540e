// The API across zones: lists, watches, single objects and metrics, with zones that refuse or are missing.

import assert from 'node:assert/strict';
import { bodyOf } from '../../../../actors/api/request/api-request.ts';
import type { ApiEvent, ApiResponse } from '../../../../actors/api/request/api-request.ts';
import { until } from '../../../until.ts';
import { ADMIN_TOKEN, as, collect, request } from '../api-fixture.ts';
import { bindZones, create, DEPLOYMENTS, PODS, startZoneApis, webPod } from './zone-apis.ts';
import type { ZoneApis } from './zone-apis.ts';

interface Shown {
  readonly code?: number;
  readonly message?: string;
  readonly metadata: {
    readonly name: string;
    readonly resourceVersion: string;
    readonly continue?: string;
    readonly annotations?: Readonly<Record<string, string>>;
  };
  readonly items: readonly Shown[];
  readonly columnDefinitions: readonly { readonly name: string }[];
  readonly rows: readonly { readonly cells: readonly string[]; readonly object?: Shown }[];
}

const TABLE = { accept: 'application/json;as=Table;v=v1;g=meta.k8s.io' };
const EVERY_POD = ['aws/web-aws', 'office/web-office', 'paris/web-paris'];

const shown = (response: ApiResponse): Shown => bodyOf(response) as Shown;
const placeOf = ({ metadata }: Shown): string =>
  `${metadata.annotations?.['skein.dev/zone']}/${metadata.name}`;
const places = (response: ApiResponse): readonly string[] => shown(response).items.map(placeOf);
const eventText = ({ type, object }: ApiEvent): string =>
  `${type} ${type === 'ERROR' ? (object as Shown).code : placeOf(object as Shown)}`;
const missing = ({ headers }: ApiResponse): unknown => headers['skein-missing-zones'];

describe('the API across zones', () => {
  let zones: ZoneApis;
  beforeEach(async () => void (zones = await startZoneApis()));

  /** As the administrator of aws, at aws. */
  const ask = (target: string, headers = {}, method = 'GET', body?: unknown) =>
    zones.aws.across.handle(
      request(method, target, body, { ...as(ADMIN_TOKEN), 'skein-zones': 'all', ...headers }),
    );
  const watch = async (target: string, headers = {}) => collect(await ask(target, headers));

  describe('a list', () => {
    it("has every zone's pods, and a mirrored object once", async () => {
      const pods = await ask(PODS);
      assert.deepEqual(places(pods), EVERY_POD);
      assert.equal(missing(pods), undefined);
      assert.deepEqual(places(await ask(DEPLOYMENTS)), ['paris/web']);
      assert.deepEqual(places(await ask(`${PODS}?fieldSelector=metadata.name=web-office`)), [
        'office/web-office',
      ]);
      assert.deepEqual(places(await ask(`${PODS}?labelSelector=app=db`)), []);
      assert.equal((await ask(`${PODS}?labelSelector=a=(`)).status, 400);
    });

    it('covers one zone for a request without the scope', async () => {
      assert.equal(shown(await ask(PODS, { 'skein-zones': undefined })).items.length, 1);
    });

    it('has a zone column as a Table', async () => {
      const { columnDefinitions, rows } = shown(
        await ask(`${DEPLOYMENTS}?includeObject=None`, TABLE),
      );
      assert.equal(columnDefinitions.at(-1)!.name, 'Zone');
      assert.deepEqual(
        rows.map(({ cells, object }) => [cells[0], cells.at(-1), object]),
        [['web', 'paris', undefined]],
      );
    });

    it('shows all pages at the revisions of the first', async () => {
      await create(zones.office, PODS, webPod('web-office-2'));
      const seen: string[] = [];
      for (let token = '', page = 0; token !== '' || page === 0; page++) {
        const response = await ask(`${PODS}?limit=1&continue=${token}`);
        assert.equal(shown(response).items.length, 1);
        seen.push(...places(response));
        token = shown(response).metadata.continue ?? '';
        await create(zones.paris, PODS, webPod(`late-${page}`));
      }
      assert.deepEqual(seen, EVERY_POD.toSpliced(2, 0, 'office/web-office-2'));
      assert.equal((await ask(`${PODS}?limit=1&continue=nonsense`)).status, 400);
    });

    it('expires when a zone is lost between two pages', async () => {
      const token = shown(await ask(`${PODS}?limit=1`)).metadata.continue;
      zones.cutOff('paris');
      assert.equal((await ask(`${PODS}?limit=1&continue=${token}`)).status, 410);
    });

    it("names an unreachable zone, and shows another zone's mirror of its objects", async () => {
      zones.cutOff('paris');
      const response = await ask(DEPLOYMENTS);
      assert.deepEqual(places(response), ['aws/web']);
      assert.equal(missing(response), 'paris=unreachable');
      assert.match(String(response.headers['warning']), /incomplete: zone paris is unreachable/);
    });

    it('waits less than 2 s for a zone that has just stopped answering', async () => {
      let isAsked = false;
      zones.links.of('office').handle('connect', () => (isAsked = true));
      const asked = ask(`${PODS}?labelSelector=app=web`);
      await until('the request for office', () => isAsked);
      // Time passes only once the other zones have accepted their connections.
      await ask(`${PODS}/web-aws`, { 'skein-zones': 'spread' });
      await zones.aws.clock.advance(1_999);
      assert.deepEqual(places(await asked), ['aws/web-aws', 'paris/web-paris']);
      assert.equal(missing(await asked), 'office=unreachable');
    });

    it('of all namespaces falls back to the spread ones where the user has no more rights', async () => {
      for (const zone of [zones.office, zones.paris]) {
        await create(zone, '/api/v1/namespaces/default/pods', webPod('private'));
      }
      await bindZones(zones.paris, '', ['aws']);
      const all = await ask('/api/v1/pods');
      assert.deepEqual(places(all), EVERY_POD.toSpliced(2, 0, 'paris/private'));
      assert.equal(missing(all), 'office=limited');
      assert.match(String(all.headers['warning']), /skein zones allow aws/);
      const spread = await ask('/api/v1/pods', { 'skein-zones': 'spread' });
      assert.deepEqual([places(spread), missing(spread)], [EVERY_POD, undefined]);
    });
  });

  describe('a watch', () => {
    it('continues a list, and resumes from any event without a gap', async () => {
      const { resourceVersion } = shown(await ask(PODS)).metadata;
      await create(zones.office, PODS, webPod('first'));
      const first = await watch(`${PODS}?watch=1&resourceVersion=${resourceVersion}`);
      await until('the first event', () => first.events.length === 1);
      first.stop();
      await create(zones.paris, PODS, webPod('second'));
      const from = (first.events[0]!.object as Shown).metadata.resourceVersion;
      const second = await watch(`${PODS}?watch=1&resourceVersion=${from}`);
      await until('the second event', () => second.events.length === 1);
      await create(zones.aws, PODS, webPod('third'));
      await until('the third event', () => second.events.length === 2);
      second.stop();
      assert.deepEqual([...first.events, ...second.events].map(eventText), [
        'ADDED office/first',
        'ADDED paris/second',
        'ADDED aws/third',
      ]);
      assert.equal((await ask(`${PODS}?watch=1&resourceVersion=7`)).status, 410);
    });

    it('streams a list with one end mark', async () => {
      const query =
        'sendInitialEvents=true&allowWatchBookmarks=true&resourceVersionMatch=NotOlderThan';
      const { events, stop } = await watch(`${PODS}?watch=1&${query}`);
      await until('the end mark', () => events.length === 4);
      stop();
      assert.deepEqual(
        events.slice(0, 3).map(eventText),
        EVERY_POD.map((one) => `ADDED ${one}`),
      );
      assert.deepEqual((events[3]!.object as Shown).metadata.annotations, {
        'k8s.io/initial-events-end': 'true',
      });
    });

    it('expires when a zone is lost, when it returns, and when the charter changes', async () => {
      const changes = [
        () => zones.cutOff('office'),
        () => zones.links.heal('aws', 'office'),
        () => zones.writeCharter((same) => same),
      ];
      for (const change of changes) {
        const { resourceVersion } = shown(await ask(PODS)).metadata;
        const target = `${PODS}?watch=1&resourceVersion=${resourceVersion}`;
        const { events, ended } = await watch(target);
        change();
        await until('the end of the watch', ended);
        assert.deepEqual(events.map(eventText), ['ERROR 410']);
        assert.equal((await ask(target)).status, 410);
      }
    });

    it("shows another zone's object again when its namesake is deleted", async () => {
      for (const zone of [zones.office, zones.paris]) await create(zone, PODS, webPod('twin'));
      const { events, stop } = await watch(`${PODS}/twin?watch=1`);
      await zones.paris.json('DELETE', `${PODS}/twin`);
      await until('the namesake', () => events.length === 4);
      stop();
      assert.deepEqual(events.slice(2).map(eventText), ['DELETED paris/twin', 'ADDED office/twin']);
    });

    it('is closed in every zone when the client leaves', async () => {
      const { stop } = await watch(`${PODS}?watch=1`);
      const open = () =>
        [zones.aws, zones.office].map(({ gateway }) => gateway.counters().watches).join();
      await until('open watches', () => open() === '1,1');
      stop();
      await until('closed watches', () => open() === '0,0');
    });
  });

  describe('a request for one object', () => {
    it('goes to the zone that has it, and is refused if two have different ones', async () => {
      assert.equal(placeOf(shown(await ask(`${PODS}/web-office`))), 'office/web-office');
      await create(zones.paris, PODS, webPod('web-office'));
      const refused = shown(await ask(`${PODS}/web-office`, {}, 'DELETE'));
      assert.equal(refused.code, 409);
      assert.match(refused.message!, /--context office or --context paris/);
    });

    it('does not call an object missing that an unreachable zone may have', async () => {
      assert.equal((await ask(`${PODS}/none`)).status, 404);
      zones.cutOff('office');
      assert.equal((await ask(`${PODS}/web-office`)).status, 503);
      assert.equal((await ask(`${DEPLOYMENTS}/none`)).status, 404);
    });

    it('writes back an object of a watch without the annotation, and detects a conflict', async () => {
      const { events, stop } = await watch(`${PODS}/web-office?watch=1`);
      await until('the pod', () => events.length === 1);
      stop();
      const read = events[0]!.object as Shown;
      const changed = { ...read, metadata: { ...read.metadata, labels: { a: 'b' } } };
      assert.equal((await ask(`${PODS}/web-office`, {}, 'PUT', changed)).status, 200);
      const stored = zones.office.options.objects.view.get('Pod', 'shop', 'web-office')!.metadata;
      assert.deepEqual(stored.labels, { a: 'b' });
      assert.equal(stored.annotations?.['skein.dev/zone'], undefined);
      assert.equal((await ask(`${PODS}/web-office`, {}, 'PUT', changed)).status, 409);
    });

    it('creates a pod of `skein` in the zone of its claims, or in the one that it names', async () => {
      // Only a home zone accepts claims, and these zones mirror nothing.
      const moveHome = (home: string): void =>
        zones.writeCharter((charter) => ({ ...charter, namespaces: { shop: { home, term: 1 } } }));
      moveHome('aws');
      const claims = { home: {}, chosen: { 'skein.dev/zones': 'office' } };
      for (const [name, annotations] of Object.entries(claims)) {
        const spec = {
          accessModes: ['ReadWriteOnce'],
          resources: { requests: { storage: '1Gi' } },
        };
        const claim = { metadata: { name, annotations }, spec };
        await create(zones.aws, '/api/v1/namespaces/shop/persistentvolumeclaims', claim);
      }
      moveHome('paris');
      const place = async (name: string, mounted: readonly string[], annotations = {}) => {
        const volumes = mounted.map((one) => ({
          name: one,
          persistentVolumeClaim: { claimName: one },
        }));
        const spec = { containers: [{ name: 'main', image: 'none' }], volumes };
        const pod = { metadata: { name, annotations }, spec };
        return placeOf(shown(await ask(PODS, { 'skein-zones': 'spread' }, 'POST', pod)));
      };
      assert.equal(await place('plain', []), 'aws/plain');
      assert.equal(await place('home', ['home']), 'paris/home');
      assert.equal(await place('chosen', ['chosen']), 'office/chosen');
      assert.equal(await place('both', ['home', 'chosen']), 'aws/both');
      assert.equal(await place('named', [], { 'skein.dev/zone': 'office' }), 'office/named');
      assert.equal(await place('typo', [], { 'skein.dev/zone': 'none' }), 'aws/typo');
    });

    it('creates in the home zone, and refuses writes that have no zone', async () => {
      assert.equal(placeOf(shown(await ask(PODS, {}, 'POST', webPod('new')))), 'paris/new');
      assert.equal(
        (await ask('/api/v1/namespaces/default/pods', {}, 'POST', webPod('new'))).status,
        400,
      );
      assert.equal((await ask(PODS, {}, 'DELETE')).status, 400);
    });
  });

  describe('the rights of a user', () => {
    it('are decided by each zone, also for an impersonated user', async () => {
      assert.equal((await ask(PODS, { authorization: undefined })).status, 401);
      assert.equal((await ask(PODS, as('bob'))).status, 403);
      assert.equal((await ask(PODS, { 'impersonate-user': 'bob' })).status, 403);
      await create(zones.office, '/apis/rbac.authorization.k8s.io/v1/clusterrolebindings', {
        metadata: { name: 'bob' },
        roleRef: {
          apiGroup: 'rbac.authorization.k8s.io',
          kind: 'ClusterRole',
          name: 'cluster-admin',
        },
        subjects: [{ kind: 'User', name: 'zone:aws:bob' }],
      });
      const response = await ask(PODS, as('bob'));
      assert.deepEqual(places(response), ['office/web-office']);
      assert.equal(missing(response), 'aws=refused,paris=refused');
      assert.ok(
        zones.paris.log.infos.some((line) => JSON.stringify(line).includes('zone:aws:bob')),
      );
    });

    it("are those of both zones' administrators when a third zone relays the request", async () => {
      const certificateUser = { name: 'zone:office:ada', groups: ['zone:office:system:masters'] };
      const relayed = (target: string) =>
        zones.aws.across.handle({
          ...request('GET', target, undefined, { 'skein-zones': 'all' }),
          certificateUser,
        });
      assert.deepEqual(places(await relayed(PODS)), EVERY_POD);
      // Neither the rights of the relaying zone alone, nor those of the user's zone alone, are enough.
      await bindZones(zones.paris, '', ['aws']);
      assert.equal((await relayed('/api/v1/nodes')).status, 403);
      await bindZones(zones.paris, '', ['office']);
      assert.deepEqual(places(await relayed('/api/v1/nodes')), ['paris/node-of-paris']);
      await zones.paris.json(
        'DELETE',
        '/apis/rbac.authorization.k8s.io/v1/clusterrolebindings/of-aws',
      );
      assert.equal((await relayed('/api/v1/nodes')).status, 403);
    });
  });

  it("sends a browser's WebSocket, which names the scope in its query, to the pod's zone", async () => {
    const exec = async (scope: string): Promise<string> => {
      const target = `${PODS}/web-paris/exec?command=sh&stdout=true${scope}`;
      const headers = { ...as(ADMIN_TOKEN), upgrade: 'websocket' };
      return (await zones.aws.across.upgrade(request('GET', target, undefined, headers))).type;
    };
    assert.deepEqual([await exec('&skein-zones=spread'), await exec('')], ['proxy', 'refused']);
  });

  describe('a PromQL query', () => {
    const query = async (text: string) => {
      const response = await ask(`/prometheus/api/v1/query?query=${encodeURIComponent(text)}`);
      assert.equal(response.type, 'pieces');
      const { data } = JSON.parse(Buffer.concat([...response.chunks]).toString()) as {
        data: { result: { metric: { zone?: string }; value: [number, string] }[] };
      };
      return [
        missing(response),
        ...data.result.map(({ metric, value }) => `${metric.zone}=${value[1]}`),
      ];
    };

    it('is evaluated over the series of all zones, which have a zone label', async () => {
      const used = 'used{namespace="shop"}';
      assert.deepEqual(await query(`sum(${used})`), [undefined, 'undefined=111']);
      assert.deepEqual(await query(`sum by (zone) (${used})`), [
        undefined,
        'aws=1',
        'office=10',
        'paris=100',
      ]);
      assert.deepEqual(await query(`topk(1, ${used})`), [undefined, 'paris=100']);
      assert.deepEqual(
        await query('sum without (zone) (used{namespace="shop",zone=~"aws|office"})'),
        [undefined, 'undefined=11'],
      );
    });

    it('has only the series that each zone lets the user read, and says so', async () => {
      await bindZones(zones.paris, '', ['aws']);
      assert.deepEqual(await query('sum(used)'), ['office=limited', 'undefined=212']);
      zones.cutOff('office');
      assert.deepEqual(await query('sum(used)'), ['office=unreachable', 'undefined=202']);
    });

    it('takes leaf queries only from zones', async () => {
      assert.equal((await ask('/prometheus/zone-series', {}, 'POST', '{}')).status, 404);
    });
  });
});
