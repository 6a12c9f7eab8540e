// A disk that hangs is reported while it hangs, and does not stall the zone if the other voters' disks work.

import assert from 'node:assert/strict';
import { pass, put, settled, statusOf, storeOf, until } from './zone-steps.ts';
import { createZone, type SimulatedZone } from './zone.ts';

const NAMES = ['a', 'b', 'c'];
const WARNING = 'a write to the Raft log has not completed';

async function zoneOf(seed: number): Promise<SimulatedZone> {
  const zone = createZone(seed);
  for (const name of NAMES) await settled(zone, zone.start(name, name === 'a'));
  await until(zone, () => NAMES.every((name) => statusOf(zone, name)?.voters.length === 3));
  await pass(zone, 1_000);
  return zone;
}

const countLines = (zone: SimulatedZone, text: string): number =>
  zone.lines().split(text).length - 1;

describe('a slow disk', () => {
  it('is reported while it hangs, at most every ten seconds, and remembered for ten minutes', async () => {
    const zone = await zoneOf(1);
    zone.disks.get('b')!.hangFor(25_000);
    assert.ok((await settled(zone, put(storeOf(zone, 'a'), '/k', 'v'))).ok);
    await pass(zone, 1_500);
    assert.equal(countLines(zone, WARNING), 1);
    assert.ok(statusOf(zone, 'b')!.slowDisk!.hangingMs >= 1_000);

    await until(zone, () => statusOf(zone, 'b')?.slowDisk?.hangingMs === 0);
    assert.equal(countLines(zone, WARNING), 3);
    assert.equal(countLines(zone, 'the write has completed'), 1);
    const { total, recent, longestMs } = statusOf(zone, 'b')!.slowDisk!;
    assert.deepEqual([total, recent, Math.round(longestMs / 1_000)], [1, 1, 25]);
    assert.equal(statusOf(zone, 'a')!.slowDisk, undefined);

    await pass(zone, 601_000);
    assert.deepEqual(statusOf(zone, 'b')!.slowDisk, {
      hangingMs: 0,
      total: 1,
      recent: 0,
      longestMs: 0,
    });
  });

  it('costs a leader its leadership, so that writes wait about a second', async () => {
    for (let seed = 1; seed <= 10; seed++) {
      const zone = await zoneOf(seed);
      zone.disks.get('a')!.hangFor(9_000);
      const startMs = zone.simulation.nowMs();
      for (const key of ['/1', '/2', '/3']) {
        assert.ok((await settled(zone, put(storeOf(zone, 'b'), key, 'v'))).ok);
      }
      assert.ok((await settled(zone, storeOf(zone, 'c').barrier(1_000))).ok);
      await until(zone, () => statusOf(zone, 'b')?.leader !== 'a');
      assert.ok((await settled(zone, put(storeOf(zone, 'c'), '/4', 'v'))).ok);
      const tookMs = zone.simulation.nowMs() - startMs;
      assert.ok(tookMs < 2_000, `seed ${seed}: ${tookMs} ms`);
    }
  });

  it('causes no election if the others have no majority without it', async () => {
    const zone = await zoneOf(1);
    const { term } = statusOf(zone, 'a')!;
    for (const name of ['a', 'b']) zone.disks.get(name)!.hangFor(4_000);
    assert.ok((await settled(zone, put(storeOf(zone, 'c'), '/k', 'v'))).ok);
    assert.equal(countLines(zone, WARNING), 2);
    assert.equal(statusOf(zone, 'c')!.term, term);
  });

  it('is not blamed for a pause of the process', async () => {
    const zone = await zoneOf(1);
    const { peer } = zone.members.get('b')!;
    zone.disks.get('b')!.hangFor(5_000);
    assert.ok((await settled(zone, put(storeOf(zone, 'a'), '/k', 'v'))).ok);
    await pass(zone, 200);
    peer.freeze();
    await pass(zone, 5_000);
    peer.resume();
    await pass(zone, 1_000);
    assert.equal(statusOf(zone, 'b')!.slowDisk, undefined);
    assert.equal(statusOf(zone, 'b')!.lagMs, undefined);
  });
});
