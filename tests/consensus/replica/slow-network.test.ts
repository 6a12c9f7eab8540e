// Requests succeed although their answers take longer than their retry intervals, as between busy or distant peers.

import assert from 'node:assert/strict';
import { MEMBERS_LIMIT } from '../../../consensus/replica/learner-selection.ts';
import { pass, put, settled, startAll, storeOf, until } from './zone-steps.ts';
import { createZone, type SimulatedZone } from './zone.ts';

/** Has voters, learners and an observer. */
async function slowZone(delayMs: number): Promise<SimulatedZone> {
  const zone = createZone(delayMs);
  const others = Array.from({ length: MEMBERS_LIMIT }, (_, index) => `p${index}`);
  await settled(zone, zone.start('founder', true));
  await startAll(zone, others);
  await until(zone, () => zone.leader()?.zone.store.status().voters.length === 5, 120_000);
  await pass(zone, 3_000);
  zone.setDelayMs(delayMs);
  return zone;
}

async function assertAllServe(zone: SimulatedZone): Promise<void> {
  for (const name of zone.members.keys()) {
    const store = storeOf(zone, name);
    const key = `/${zone.simulation.nowMs()}`;
    assert.ok((await settled(zone, put(zone.leader()!.zone.store, key, 'v'))).ok);
    assert.ok((await settled(zone, store.barrier(2_000))).ok, `${name} reads`);
    assert.ok(store.view.get(key) !== undefined, `${name} has the newest write`);
    const lease = await settled(zone, store.grantLease(30_000));
    assert.ok(lease.ok, `${name} writes`);
    assert.ok((await settled(zone, store.keepLease(lease.value.id, 5_000))).ok, `${name} renews`);
  }
  assert.deepEqual(zone.failures, []);
}

for (const delayMs of [100, 250]) {
  describe(`a zone whose messages take ${delayMs} ms`, () => {
    it('reads, writes and renews leases through every peer', async () => {
      await assertAllServe(await slowZone(delayMs));
    });

    it('replaces its leader, and admits a peer', async () => {
      const zone = await slowZone(delayMs);
      zone.crash(zone.leader()!.name);
      await startAll(zone, ['new']);
      await pass(zone, 30_000);
      await assertAllServe(zone);
    });
  });
}
