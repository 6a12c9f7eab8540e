// Simulated zones that share an application: one zone is lost and returns, and a link flaps.

import { equal, ok } from 'node:assert/strict';
import { isPodReady, isPodTerminating } from '../../actors/kinds/pod/pod-status.ts';
import { charterOf, type CharterClient } from '../../actors/objects/federation/charter.ts';
import { withDrained } from '../../actors/resources/federation/evacuation-resource.ts';
import { call } from './api-client.ts';
import { raiseZones, type TiedZones } from './federated-zones.ts';

const SHOP = '/apis/apps/v1/namespaces/shop/deployments';
const labels = { app: 'web' };
const container = {
  name: 'main',
  image: 'none',
  command: ['simulate'],
  resources: { requests: { cpu: '100m' } },
};
const deployment = (replicas: number) => ({
  metadata: { name: 'web' },
  spec: {
    replicas,
    selector: { matchLabels: labels },
    template: {
      metadata: { labels },
      spec: { terminationGracePeriodSeconds: 1, containers: [container] },
    },
  },
});

type Next = Parameters<CharterClient['change']>[0];

/** The first zone changes the charter. */
async function agree(zones: TiedZones, next: Next): Promise<void> {
  const [home] = [...zones.zones.values()];
  let isDecided = false;
  void home!
    .up()[0]!
    .life.peer.charter.change(next)
    .then((done) => {
      ok(done.ok, done.ok ? '' : done.error.message);
      isDecided = true;
    });
  await zones.until('the zones agree', () => isDecided, 20_000);
}

/** Sets up the namespace `shop` in all zones, with the first as its home zone and this many replicas of `web`. */
async function openShop(zones: TiedZones, replicas: number) {
  const [cluster] = [...zones.zones.values()];
  const post = async (path: string, body: object): Promise<void> => {
    let status = 0;
    void call(cluster!, cluster!.up()[0]!, { method: 'POST', path, body }).then(
      (answer) => (status = answer.status),
    );
    await zones.until(`an answer to ${path}`, () => status !== 0, 20_000);
    ok(status < 300, `${path}: ${status}`);
  };
  await post('/api/v1/namespaces', { metadata: { name: 'shop' } });
  await post('/apis/skein.dev/v1/namespaces/shop/placements', {
    apiVersion: 'skein.dev/v1',
    kind: 'Placement',
    metadata: { name: 'placement' },
  });
  const isSpread = (): boolean =>
    [...zones.zones.values()].every((zone) => {
      const { store } = zone.up()[0]!.life.peer;
      return charterOf(store.view)?.namespaces['shop'] !== undefined;
    });
  await zones.until('all zones share the shop', isSpread, 20_000);
  await post(SHOP, deployment(replicas));
}

/** How many replicas are ready in a zone, as its peers see it. */
const readyIn = (zones: TiedZones, zone: string): number =>
  zones
    .of(zone)
    .up()[0]
    ?.life.peer.objects.view.list('Pod', 'shop')
    .filter((pod) => isPodReady(pod) && !isPodTerminating(pod)).length ?? 0;

describe('zones that share an application', function () {
  it('run all of it 45 s after one was lost, and share it again when that is back', async () => {
    const zones = await raiseZones(1, { paris: 2, office: 2 });
    const ready = () => ['paris', 'office'].map((zone) => readyIn(zones, zone)).join();
    await openShop(zones, 6);
    await zones.until('each runs half', () => ready() === '3,3', 60_000);
    const status = () =>
      zones.of('office').up()[0]!.life.peer.objects.view.get('Deployment', 'shop', 'web')?.status;
    await zones.until(
      'the office knows the whole',
      () => status()?.availableReplicas === 6,
      10_000,
    );

    const office = zones.of('office');
    for (const member of office.members()) office.crash(member, 'power');
    const coveredMs = await zones.until(
      'all run in paris',
      () => readyIn(zones, 'paris') === 6,
      45_000,
    );
    ok(coveredMs > 30_000, `${coveredMs}`);
    for (const member of office.members()) office.start(member);
    await zones.until('too many run', () => ready() === '6,3', 60_000);
    let fewest = Infinity;
    const isSpread = (): boolean => {
      fewest = Math.min(fewest, readyIn(zones, 'paris') + readyIn(zones, 'office'));
      return ready() === '3,3';
    };
    await zones.until('each runs half again', isSpread, 600_000);
    equal(fewest, 6, 'one was given up before its replacement was ready');
    await zones.pass(60_000);
    equal(ready(), '3,3');
  });

  it('empty one of them in order, and fill it again', async () => {
    const zones = await raiseZones(3, { paris: 1, office: 1 });
    const counts = () => ['paris', 'office'].map((zone) => readyIn(zones, zone));
    await openShop(zones, 6);
    await zones.until('each runs half', () => counts().join() === '3,3', 60_000);
    let fewest = Infinity;
    const is = (wanted: string) => (): boolean => {
      fewest = Math.min(fewest, counts()[0]! + counts()[1]!);
      return counts().join() === wanted;
    };
    await agree(zones, (charter) => withDrained(charter, 'paris', true));
    await zones.until('all run in the office', is('0,6'), 30_000);
    // Counts are published once a second.
    await zones.pass(2_000);
    await agree(zones, (charter) => withDrained(charter, 'paris', false));
    await zones.until('each runs half again', is('3,3'), 30_000);
    equal(fewest, 6, 'one was stopped before its replacement was ready');
  });

  it('move little while a link breaks again and again', async () => {
    const zones = await raiseZones(2, { paris: 1, office: 1 });
    await openShop(zones, 6);
    const counts = () => ['paris', 'office'].map((zone) => readyIn(zones, zone));
    await zones.until('each runs half', () => counts().join() === '3,3', 60_000);
    let moves = 0;
    let before = counts();
    for (let times = 0; times < 40; times++) {
      if (times % 2 === 0) zones.cut('paris', 'office');
      else zones.heal();
      await zones.pass(45_000);
      const now = counts();
      if (now.join() !== before.join()) moves += 1;
      ok(now[0]! + now[1]! >= 6);
      before = now;
    }
    ok(moves <= 6, `${moves} moves`);
    zones.heal();
    await zones.until('each runs half again', () => counts().join() === '3,3', 600_000);
  });
});
