// An idle zone sends few heartbeats and sleeps between them, and still notices a lost leader as fast as a busy one.

import assert from 'node:assert/strict';
import { unwrap } from '../../../runtime/index.ts';
import { pass, put, settled, startAll, statusOf, storeOf, until } from './zone-steps.ts';
import { createZone, type SimulatedZone } from './zone.ts';

const NAMES = ['a', 'b', 'c'];
const WINDOW_MS = 60_000;

async function idleZone(seed: number): Promise<SimulatedZone> {
  const zone = createZone(seed);
  await settled(zone, zone.start('a', true));
  await startAll(zone, ['b', 'c']);
  await until(zone, () => NAMES.every((name) => statusOf(zone, name)?.voters.length === 3));
  await pass(zone, 5_000 + 37 * seed);
  return zone;
}

/** The types of the messages that replicas send during `work`. */
async function sentDuring(
  zone: SimulatedZone,
  work: () => Promise<unknown>,
): Promise<readonly string[]> {
  const types: string[] = [];
  zone.setTap((_to, message) =>
    types.push((message as { readonly type?: string }).type ?? 'reply'),
  );
  await work();
  zone.setTap(() => undefined);
  return types;
}

const messagesPerSecond = async (zone: SimulatedZone): Promise<number> =>
  (await sentDuring(zone, () => pass(zone, WINDOW_MS))).length / (WINDOW_MS / 1_000);

const termsOf = (zone: SimulatedZone): readonly unknown[] =>
  NAMES.map((name) => statusOf(zone, name)?.term);

describe('the replicas of an idle zone', () => {
  it('send fewer than nine messages a second', async () => {
    const rate = await messagesPerSecond(await idleZone(1));
    assert.ok(rate < 9, `${rate} a second`);
  });

  it('keep their leader through sleep, writes at any moment and lost messages', async () => {
    const zone = await idleZone(2);
    const terms = termsOf(zone);
    zone.setLoss(0.02);
    for (let round = 0; round < 60; round++) {
      await pass(zone, 1_000 + 53 * round);
      unwrap(await settled(zone, put(storeOf(zone, NAMES[round % 3]!), '/key', `${round}`)));
    }
    assert.deepEqual(termsOf(zone), terms);
  });

  it('answer writes, reads and urgent renewals without waiting for a heartbeat', async () => {
    const zone = await idleZone(3);
    for (const name of NAMES) {
      await settled(zone, put(storeOf(zone, name), '/key', name), 100).then(unwrap);
      await pass(zone, 3_000);
      await settled(zone, storeOf(zone, name).barrier(1_000), 100).then(unwrap);
      await pass(zone, 3_000);
      const { id } = unwrap(await settled(zone, storeOf(zone, name).grantLease(60_000)));
      await pass(zone, 3_000);
      await settled(zone, storeOf(zone, name).keepLease(id, 400), 100).then(unwrap);
    }
  });

  it('accept a write within a second of the loss of their leader', async () => {
    for (let seed = 1; seed <= 16; seed++) {
      const zone = await idleZone(seed);
      zone.crash('a');
      unwrap(await settled(zone, put(storeOf(zone, 'b'), '/key', 'value'), 1_000));
    }
  });

  it('elect a leader without any write, and the old leader steps down when it is cut off', async () => {
    const zone = await idleZone(4);
    zone.partition(new Set(['a']));
    await until(
      zone,
      () => ['b', 'c'].some((name) => statusOf(zone, name)?.role === 'leader'),
      1_500,
    );
    await until(zone, () => statusOf(zone, 'a')?.role !== 'leader', 1_500);
  });

  it("renew a peer's leases with one message, and report each lease that has ended", async () => {
    const zone = await idleZone(5);
    const store = storeOf(zone, 'b');
    const granted = await settled(zone, Promise.all([1, 2, 3].map(() => store.grantLease(60_000))));
    const ids = granted.map((lease) => unwrap(lease).id);
    unwrap(await settled(zone, store.revokeLease(ids[1]!)));
    await pass(zone, 3_000);
    const types = await sentDuring(zone, async () => {
      const renewed = await settled(zone, Promise.all(ids.map((id) => store.keepLease(id, 1_250))));
      assert.deepEqual(
        renewed.map((one) => (one.ok ? one.value.id : one.error.code)),
        [ids[0], 'not-found', ids[2]],
      );
    });
    assert.deepEqual(
      types.filter((type) => type.startsWith('renew')),
      ['renew-all'],
    );
  });
});
