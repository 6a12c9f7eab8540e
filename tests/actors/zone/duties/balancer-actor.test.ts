// Duties leave the leader and spread over the other peers, gently and without flapping.

import assert from 'node:assert/strict';
import { balancerActor, STABLE_MS } from '../../../../actors/zone/duties/balancer-actor.ts';
import { controllerDuty } from '../../../../actors/zone/duties/controller-actor.ts';
import { NO_PLAN } from '../../../../actors/zone/duties/controller.ts';
import { dutiesHeldBy } from '../../../../actors/zone/duties/duty.ts';
import { DUTY_LEASE_MS } from '../../../../actors/zone/duties/lease-term.ts';
import { createZone, type ZonePeer } from './zone.ts';

const NAMES = ['a', 'b', 'c', 'd'];
const DUTIES = Array.from({ length: 30 }, (_, at) => `duty-${at}`);
const LONG_MS = 10 * STABLE_MS;

function compete({ sit, objects, system, store, mesh }: ZonePeer): void {
  const idle = { writes: {}, kinds: [], keysOf: () => [], allKeys: () => [] };
  const actors = sit(
    DUTIES.map((name) => controllerDuty({ ...idle, name, reconcile: () => NO_PLAN }, objects)),
  );
  const duties = new Map(DUTIES.map((name, at) => [name, actors[at]!]));
  system.spawn('balancer', balancerActor, { duties, store, mesh });
}

/** The leader `a` takes all duties. Then the others join, and those in `competing` compete for duties. */
async function grownZone(competing = NAMES) {
  const zone = createZone(1, NAMES);
  const [first, ...others] = zone.peers as [ZonePeer, ...ZonePeer[]];
  const held = (name: string): number => dutiesHeldBy(zone.memory.view, name).length;
  zone.setLeader('a');
  for (const { name } of others) zone.setMember(name, 'dead');
  compete(first);
  await zone.until('the first peer holds all duties', () => held('a') === DUTIES.length);
  for (const peer of others) {
    zone.setMember(peer.name, 'alive');
    if (competing.includes(peer.name)) compete(peer);
  }
  const writesDuring = async (ms: number): Promise<number> => {
    const before = zone.memory.view.revision();
    await zone.run(ms);
    return zone.memory.view.revision() - before;
  };
  return { zone, held, writesDuring };
}

describe('the balancer of duties', () => {
  it('moves each duty once, one at a time, from the leader to the others, within seconds, and then writes nothing', async () => {
    const { zone, held, writesDuring } = await grownZone();
    assert.equal(await writesDuring(STABLE_MS - 1), 0);
    const before = zone.memory.view.revision();
    await zone.until(
      'the others hold all duties',
      () => {
        const total = NAMES.reduce((sum, name) => sum + held(name), 0);
        assert.ok(total >= DUTIES.length - 1);
        return total === DUTIES.length && held('a') === 0;
      },
      STABLE_MS,
    );
    assert.equal(zone.memory.view.revision() - before, 2 * DUTIES.length);
    for (const name of ['b', 'c', 'd']) assert.ok(held(name) >= 5, `${name} holds ${held(name)}`);
    assert.equal(await writesDuring(LONG_MS), 0);
  });

  it('leaves each peer with one moment for the renewals of all its duties', async () => {
    const { zone } = await grownZone();
    await zone.run(LONG_MS);
    const { store, simulated } = zone.peers[1]!;
    const { keepLease } = store;
    const moments = new Set<number>();
    const counting: typeof keepLease = (...args) => {
      moments.add(Math.round(simulated.clock.monotonicMs() / 10));
      return keepLease(...args);
    };
    Object.assign(store, { keepLease: counting });
    await zone.run(DUTY_LEASE_MS);
    assert.ok(moments.size === 4 || moments.size === 5, `${moments.size} moments`);
  });

  it('moves nothing while the leader keeps changing', async () => {
    const { zone, writesDuring } = await grownZone();
    for (const leader of [...NAMES, ...NAMES]) {
      zone.setLeader(leader);
      assert.equal(await writesDuring(STABLE_MS / 2), 0);
    }
  });

  it('stops offering duties to peers that do not take them', async () => {
    const { zone, held, writesDuring } = await grownZone(['a', 'b']);
    await zone.run(LONG_MS);
    assert.equal(held('a') + held('b'), DUTIES.length);
    assert.equal(await writesDuring(LONG_MS), 0);
  });
});
