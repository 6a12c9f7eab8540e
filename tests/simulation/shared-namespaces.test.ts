// Two simulated zones: a namespace is spread, its home zone is lost and returns, and the namespace is moved home.

import { deepEqual, equal, ok } from 'node:assert/strict';
import { isPodReady } from '../../actors/kinds/pod/pod-status.ts';
import { call, type ApiAnswer, type ApiCall } from './api-client.ts';
import { raiseZones, type TiedZones } from './federated-zones.ts';

const SHOP = '/api/v1/namespaces/shop';
const PLACEMENTS = '/apis/skein.dev/v1/namespaces/shop/placements';
const DEPLOYMENTS = '/apis/apps/v1/namespaces/shop/deployments';

const RBAC = 'rbac.authorization.k8s.io';
const BINDINGS = `/apis/${RBAC}/v1/namespaces/shop/rolebindings`;

const labels = { app: 'web' };
const web = {
  apiVersion: 'apps/v1',
  kind: 'Deployment',
  metadata: { name: 'web' },
  spec: {
    replicas: 4,
    selector: { matchLabels: labels },
    template: {
      metadata: { labels },
      spec: {
        terminationGracePeriodSeconds: 1,
        containers: [{ name: 'main', image: 'hello', command: ['serve'] }],
      },
    },
  },
};

describe('a namespace of several simulated zones', function () {
  let zones: TiedZones;
  const viewOf = (zone: string) => zones.of(zone).up()[0]?.life.peer.objects.view;
  const ready = (zone: string): number =>
    (viewOf(zone)?.list('Pod', 'shop') ?? []).filter(isPodReady).length;
  const statusOf = (zone: string) => viewOf(zone)?.get('Deployment', 'shop', 'web')?.status;

  const ask = async (zone: string, asked: ApiCall): Promise<ApiAnswer> => {
    let answer: ApiAnswer | undefined;
    const cluster = zones.of(zone);
    void call(cluster, cluster.up()[0]!, asked).then((said) => (answer = said));
    await zones.until(
      `${asked.method} ${asked.path} is answered`,
      () => answer !== undefined,
      20_000,
    );
    return answer!;
  };
  const post = async (zone: string, path: string, body: unknown): Promise<ApiAnswer> => {
    const answer = await ask(zone, { method: 'POST', path, body });
    equal(answer.status, 201, JSON.stringify(answer.body));
    return answer;
  };

  beforeEach(async () => {
    zones = await raiseZones(1, { paris: 3, office: 2 });
    await post('paris', '/api/v1/namespaces', { metadata: { name: 'shop' } });
    const placement = {
      apiVersion: 'skein.dev/v1',
      kind: 'Placement',
      metadata: { name: 'placement' },
    };
    await post('paris', PLACEMENTS, placement);
    // As `skein spread` does it.
    await post('paris', BINDINGS, {
      metadata: { name: 'zone-administrators' },
      roleRef: { apiGroup: RBAC, kind: 'ClusterRole', name: 'admin' },
      subjects: [{ apiGroup: RBAC, kind: 'Group', name: 'zone:office:system:masters' }],
    });
    await zones.until(
      'office has it',
      () => viewOf('office')?.get('Namespace', '', 'shop') !== undefined,
      20_000,
    );
  });

  it('runs over both, is written from both, and says the same in both', async () => {
    await post('office', DEPLOYMENTS, web);
    await zones.until('all copies run', () => ready('paris') + ready('office') === 4, 60_000);
    deepEqual([ready('paris') > 0, ready('office') > 0], [true, true]);
    const isWhole = (): boolean =>
      ['paris', 'office'].every((zone) => statusOf(zone)?.readyReplicas === 4);
    await zones.until('both say that all are ready', isWhole, 20_000);
    const { warnings } = await post('paris', `${SHOP}/configmaps`, { metadata: { name: 'kept' } });
    deepEqual(warnings, []);
    ok(viewOf('office')?.get('ConfigMap', 'shop', 'kept') !== undefined);
  });

  it('warns whoever writes while no other zone has it, and comes home whole', async () => {
    await post('paris', DEPLOYMENTS, web);
    await zones.until('all copies run', () => ready('paris') + ready('office') === 4, 60_000);
    zones.cut('paris', 'office');
    const hears = (): boolean =>
      zones
        .of('paris')
        .up()
        .every(({ life }) => life.peer.federation.zones().every(({ isReachable }) => !isReachable));
    await zones.until('nobody is heard', hears, 20_000);
    const alone = await post('paris', `${SHOP}/configmaps`, { metadata: { name: 'late' } });
    ok(alone.warnings.some((warning) => warning.includes('only zone paris has this write')));
    zones.heal();
    const isThere = (): boolean => viewOf('office')?.get('ConfigMap', 'shop', 'late') !== undefined;
    await zones.until('it is followed again', isThere, 60_000);
    let least = 4;
    await ask('paris', { method: 'DELETE', path: `${PLACEMENTS}/placement` });
    const isHome = (): boolean => {
      least = Math.min(least, ready('paris') + ready('office'));
      return ready('paris') === 4 && viewOf('office')?.get('Namespace', '', 'shop') === undefined;
    };
    await zones.until('all of it is at home', isHome, 900_000);
    ok(least >= 3, `${least} copies were left at some time`);
  });
});
