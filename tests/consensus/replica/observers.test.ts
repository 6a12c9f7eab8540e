// Replicas beyond the first nine follow the log through a follower, and are as useful as learners.

import assert from 'node:assert/strict';
import { MEMBERS_LIMIT } from '../../../consensus/replica/learner-selection.ts';
import { bytesIn } from '../../simulation/zone/wire.ts';
import { keysUnder, pass, put, settled, startAll, statusOf, storeOf, until } from './zone-steps.ts';
import { createZone, type SimulatedZone } from './zone.ts';

interface Sent {
  readonly type: string;
  readonly from: { readonly peer: string };
}

const namesOf = (size: number): string[] => Array.from({ length: size }, (_, i) => `p${i}`);

async function zoneOf(size: number): Promise<SimulatedZone> {
  const zone = createZone(size);
  const [founder, ...others] = namesOf(size);
  await settled(zone, zone.start(founder!, true));
  await startAll(zone, others);
  await untilSettled(zone);
  return zone;
}

async function untilSettled(zone: SimulatedZone): Promise<void> {
  const isCurrent = (name: string): boolean =>
    statusOf(zone, name)!.revision === zone.leader()?.zone.store.view.revision();
  const voters = (): number => zone.leader()?.zone.store.status().voters.length ?? 0;
  await until(zone, () => voters() === 5 && [...zone.members.keys()].every(isCurrent), 120_000);
  await pass(zone, 3_000);
}

/** The peers to which the leader sends a write, and the bytes of entries that it sends. */
async function costOfWrite(zone: SimulatedZone): Promise<{ to: Set<string>; bytes: number }> {
  const leader = zone.leader()!;
  const cost = { to: new Set<string>(), bytes: 0 };
  zone.setTap((to, message) => {
    const bytes = bytesIn(message);
    if ((message as Sent).from?.peer !== leader.name || bytes < 2_000) return;
    cost.to.add(to);
    cost.bytes += bytes;
  });
  const key = `/cost/${leader.zone.store.view.revision() + 1_000_000}`;
  assert.ok((await settled(zone, put(leader.zone.store, key, 'x'.repeat(2_000)))).ok);
  await until(zone, () =>
    [...zone.members.keys()].every((name) => storeOf(zone, name).view.get(key) !== undefined),
  );
  zone.setTap(() => {});
  return cost;
}

async function observersOf(zone: SimulatedZone): Promise<string[]> {
  const { to } = await costOfWrite(zone);
  return [...zone.members.keys()].filter((name) => !to.has(name) && name !== zone.leader()!.name);
}

describe('observers', function () {
  it('cost the leader the same bytes per write in a zone of 10 peers and of 50', async () => {
    const [small, large] = [
      await costOfWrite(await zoneOf(10)),
      await costOfWrite(await zoneOf(50)),
    ];
    assert.equal(small.to.size, MEMBERS_LIMIT - 1);
    assert.equal(large.to.size, MEMBERS_LIMIT - 1);
    assert.equal(large.bytes, small.bytes);
  });

  it('write, read linearizably, keep leases, and are listed as learners', async () => {
    const zone = await zoneOf(12);
    const [one, other] = await observersOf(zone);
    assert.ok((await settled(zone, put(storeOf(zone, one!), '/k', 'v'))).ok);
    assert.equal(storeOf(zone, one!).view.get('/k')?.value, 'v');
    assert.ok((await settled(zone, storeOf(zone, other!).barrier(1_000))).ok);
    assert.equal(storeOf(zone, other!).view.get('/k')?.value, 'v');
    const lease = await settled(zone, storeOf(zone, one!).grantLease(5_000));
    assert.ok(
      lease.ok && (await settled(zone, storeOf(zone, one!).keepLease(lease.value.id, 1_000))).ok,
    );
    const { role, leader, voters, learners, staleMs } = statusOf(zone, one!)!;
    assert.deepEqual([role, leader], ['learner', zone.leader()!.name]);
    assert.deepEqual([...voters, ...learners].sort(), namesOf(12).sort());
    assert.ok(staleMs < 1_000, `${staleMs} ms stale`);
  });

  it('write again within two seconds after the leader is lost', async () => {
    const zone = await zoneOf(12);
    const observers = await observersOf(zone);
    zone.crash(zone.leader()!.name);
    const writes = observers.map((name) => put(storeOf(zone, name), `/after/${name}`, 'v', 2_000));
    for (const written of await settled(zone, Promise.all(writes))) assert.ok(written.ok);
  });

  it('become learners and then voters as those die, until every first member is gone', async () => {
    const zone = await zoneOf(16);
    const observers = await observersOf(zone);
    for (const name of namesOf(16).filter((each) => !observers.includes(each))) {
      zone.crash(name);
      await until(zone, () => zone.leader()?.zone.store.status().voters.includes(name) === false);
      await untilSettled(zone);
    }
    assert.ok(
      zone
        .leader()!
        .zone.store.status()
        .voters.every((name) => observers.includes(name)),
    );
  });

  it('take back a former voter that knows none of the present members', async () => {
    const zone = await zoneOf(20);
    const observers = await observersOf(zone);
    const away = zone.leader()!.name;
    const members = namesOf(20).filter((each) => !observers.includes(each) && each !== away);
    for (const name of [away, ...members]) {
      zone.crash(name);
      await untilSettled(zone);
    }
    await settled(zone, zone.start(away));
    await untilSettled(zone);
    assert.ok((await settled(zone, put(storeOf(zone, away), '/back', 'v'))).ok);
  });

  it('get their snapshots from followers, two at a time from each', async () => {
    const zone = await zoneOf(10);
    const { store } = zone.leader()!.zone;
    for (let i = 0; i < 40; i++) await settled(zone, put(store, `/large/${i}`, 'x'.repeat(50_000)));
    zone.setSnapshotDelayMs(20);
    const transfers = new Map<string, Set<string>>();
    let most = 0;
    zone.setTap((to, message) => {
      const { type, from, isLast } = message as Sent & { readonly isLast: boolean };
      if (type !== 'snapshot-chunk') return;
      const open = transfers.get(from.peer) ?? new Set();
      transfers.set(from.peer, open);
      if (isLast) open.delete(to);
      else open.add(to);
      most = Math.max(most, open.size);
    });
    const joining = namesOf(40).slice(10);
    await startAll(zone, joining);
    await until(
      zone,
      () => joining.every((name) => keysUnder(zone, name, '/large/') === 40),
      120_000,
    );
    assert.equal(most, 2);
    assert.ok(!transfers.has(zone.leader()!.name));
  });

  it('leave the zone like any other peer', async () => {
    const zone = await zoneOf(11);
    const [name] = await observersOf(zone);
    assert.ok((await settled(zone, zone.members.get(name!)!.zone.leave())).ok);
    await until(zone, () => !zone.leader()!.zone.store.status().learners.includes(name!));
  });
});
