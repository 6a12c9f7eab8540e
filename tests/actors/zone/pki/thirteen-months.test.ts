// A membership is good for 400 days. Peers that run for longer renew it in process; peers that were off are let in all the same.

import assert from 'node:assert/strict';
import { lookUpMembership } from '../../../../actors/zone/pki/membership-lookup.ts';
import { createLongLivedZone, DAY_MS, HOUR_MS, type LongLivedZone } from './long-lived-zone.ts';

const thirteenMonthsMs = 396 * DAY_MS;

/** Every link breaks once a week, so that every handshake is repeated. A day later all links must be back. */
async function weeksPass(zone: LongLivedZone, durationMs: number): Promise<number | undefined> {
  const names = zone.peers.map(({ name }) => name);
  const endMs = zone.simulation.nowMs() + durationMs;
  for (let week = 0; zone.simulation.nowMs() < endMs; week++) {
    for (const one of names) {
      for (const other of names) if (one < other) zone.network.breakLink(one, other);
    }
    await zone.simulation.run({ untilMs: zone.simulation.nowMs() + DAY_MS });
    if (!zone.areAllLinked()) return week;
    await zone.simulation.run({ untilMs: zone.simulation.nowMs() + 6 * DAY_MS });
  }
  return undefined;
}

describe('thirteen months', () => {
  const usual = { voters: ['a', 'b', 'c'], learners: ['d'] };

  it('pass without a restart, all links alive at all times, by certificates alone', async () => {
    // The member list is not consulted: only a valid certificate admits a peer.
    const zone = await createLongLivedZone({ ...usual, standing: () => 'unknown' });
    const stops = zone.peers.map((peer) => peer.renew());
    assert.equal(await weeksPass(zone, thirteenMonthsMs + 60 * DAY_MS), undefined);
    for (const { name, renewals, mesh } of zone.peers) {
      assert.equal(renewals, 1, `${name} renewed after two thirds of 400 days`);
      assert.ok(mesh.members().every(({ status }) => status === 'alive'));
    }
    stops.forEach((stop) => stop());
  });

  it('would end every link, were nothing renewed', async () => {
    const offForMs = 394 * DAY_MS;
    const zone = await createLongLivedZone({ ...usual, offForMs, standing: () => 'unknown' });
    assert.equal(await weeksPass(zone, 21 * DAY_MS), 1, 'the first handshakes after day 400 fail');
  });

  it('with the whole zone switched off end with the peers reconnecting and getting new certificates', async () => {
    const offForMs = thirteenMonthsMs + 10 * DAY_MS;
    const zone = await createLongLivedZone({ ...usual, offForMs, standing: lookUpMembership });
    const stops = zone.peers.map((peer) => peer.renew());
    const until = (): boolean =>
      zone.areAllLinked() && zone.peers.every(({ renewals }) => renewals > 0);
    assert.ok(await zone.simulation.run({ until, limitMs: HOUR_MS }));
    stops.forEach((stop) => stop());
  });

  it('that all clocks skip at once, and take back again, end no link', async () => {
    const zone = await createLongLivedZone({ ...usual, standing: () => 'unknown' });
    const stops = zone.peers.map((peer) => peer.renew());
    await zone.simulation.run({ until: zone.areAllLinked, limitMs: DAY_MS });
    for (const offsetMs of [thirteenMonthsMs + 20 * DAY_MS, 0, -10 * DAY_MS, 0]) {
      for (const { host } of zone.peers) host.clock.setWallOffset(offsetMs);
      await zone.simulation.run({ untilMs: zone.simulation.nowMs() + 2 * HOUR_MS });
      assert.equal(await weeksPass(zone, 14 * DAY_MS), undefined, `${offsetMs / DAY_MS} days`);
      assert.ok(zone.peers.every(({ renewals }) => renewals > 0));
    }
    stops.forEach((stop) => stop());
  });

  it('do not readmit a peer that the zone has forgotten: it waits for a new token', async () => {
    const zone = await createLongLivedZone({ ...usual, standing: lookUpMembership });
    zone.memory.apply({ compare: [], success: [{ type: 'delete', key: '/skein/peers/d' }] });
    await zone.simulation.run({ untilMs: HOUR_MS });
    const forgotten = zone.peers.find(({ name }) => name === 'd')!;
    assert.ok(['a', 'b', 'c'].every((name) => !forgotten.transport.isLinked(name)));
    assert.ok(zone.peers[0]!.transport.isLinked('b'), 'all others are together');
  });
});
