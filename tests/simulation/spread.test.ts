// One Deployment over two zones: each is lost once, and comes back.

import { deepEqual, equal, ok } from 'node:assert/strict';
import { ownZone, spreadOf } from '../../actors/objects/federation/charter.ts';
import { call, type ApiCall } from './api-client.ts';
import type { Cluster } from './cluster.ts';
import { raiseZones, type TiedZones } from './federated-zones.ts';

const COPIES = 12;
const labels = { app: 'web' };
const container = { name: 'main', image: 'none', command: ['simulate'] };
const deployment = {
  metadata: { name: 'web' },
  spec: {
    replicas: COPIES,
    selector: { matchLabels: labels },
    template: { metadata: { labels }, spec: { containers: [container] } },
  },
};

async function ask(zones: TiedZones, zone: string, asked: ApiCall): Promise<void> {
  let status = 0;
  let message = '';
  const cluster = zones.of(zone);
  void call(cluster, cluster.up()[0]!, asked).then((answer) => {
    status = answer.status;
    message = answer.body?.message;
  });
  await zones.until(`an answer to ${asked.path}`, () => status !== 0, 20_000);
  ok(status < 300, `${asked.path}: ${status} ${message}`);
}

const viewOf = (cluster: Cluster) => cluster.up()[0]?.life.peer.objects.view;

/** Pods of the Deployment that are ready in this zone. */
const readyIn = (cluster: Cluster): number =>
  (viewOf(cluster)?.list('Pod', 'shop') ?? []).filter(
    ({ metadata, status }) =>
      metadata?.deletionTimestamp === undefined &&
      status?.conditions?.some(({ type, status: is }) => type === 'Ready' && is === 'True'),
  ).length;

describe('a namespace over two zones', () => {
  let zones: TiedZones;
  const ready = (): readonly number[] => ['office', 'paris'].map((zone) => readyIn(zones.of(zone)));

  it('runs its copies in both, and tells the whole in each', async () => {
    zones = await raiseZones(11, { office: 3, paris: 3 });
    const namespace = { metadata: { name: 'shop' } };
    const post = (path: string, body: unknown) =>
      ask(zones, 'paris', { method: 'POST', path, body });
    await post('/api/v1/namespaces', namespace);
    const placement = { metadata: { name: 'placement' }, spec: { prefer: 'even' } };
    await post('/apis/skein.dev/v1/namespaces/shop/placements', placement);
    // Pods that were already running would stay where they are.
    const isSpread = (cluster: Cluster): boolean =>
      spreadOf(cluster.up()[0]!.life.peer.store.view, 'shop') !== undefined;
    await zones.until('both share it', () => [...zones.zones.values()].every(isSpread), 30_000);
    await post('/apis/apps/v1/namespaces/shop/deployments', deployment);
    await zones.until(
      'half of the copies in each',
      () => ready().every((count) => count === COPIES / 2),
      60_000,
    );
    await zones.until(
      'both tell the whole',
      () =>
        [...zones.zones.values()].every((cluster) => {
          const status = viewOf(cluster)?.get('Deployment', 'shop', 'web')?.status;
          return status?.availableReplicas === COPIES && status.observedGeneration === 1;
        }),
      30_000,
    );
  });

  for (const lost of ['office', 'paris']) {
    it(`runs all of them elsewhere when ${lost} is lost, and as before when it is back`, async () => {
      const other = lost === 'office' ? 'paris' : 'office';
      const uids = (): readonly (string | undefined)[] =>
        (viewOf(zones.of(other))?.list('Pod', 'shop') ?? []).map(({ metadata }) => metadata?.uid);
      const before = uids();
      const { members, crash, start } = zones.of(lost);
      for (const member of members()) crash(member, 'power');
      const tookMs = await zones.until(
        `all copies run at ${other}`,
        () => readyIn(zones.of(other)) === COPIES,
        120_000,
      );
      ok(tookMs <= 45_000, `it took ${tookMs} ms`);
      for (const member of members()) start(member);
      await zones.until(
        'half of the copies in each',
        () => ready().every((count) => count === COPIES / 2),
        600_000,
      );
      for (const uid of before)
        ok(uids().includes(uid), 'a copy that had run all the time is gone');
      equal(ownZone(zones.of(lost).up()[0]!.life.peer.store.view), lost);
      await zones.pass(30_000);
      deepEqual(ready(), [COPIES / 2, COPIES / 2]);
    });
  }
});
