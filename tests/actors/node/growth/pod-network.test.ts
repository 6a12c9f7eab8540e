// How the work of one machine's pod network grows with the number of machines.

import assert from 'node:assert/strict';
import { assertBounded, assertLinear } from './growth.ts';
import { createPodNetworkZone, type PodNetworkZone } from './pod-network-zone.ts';

async function settledZone(size: number): Promise<PodNetworkZone> {
  const zone = createPodNetworkZone(size);
  await zone.run(5_100);
  Object.assign(zone.counts, { reads: 0, probes: 0 });
  zone.commands.length = 0;
  zone.probed.clear();
  return zone;
}

describe('the pod network of a growing zone', () => {
  it('finds a direct path to every machine with linear work', () =>
    assertLinear(async (size) => {
      const zone = createPodNetworkZone(size);
      await zone.run(5_000);
      const wired = zone.commands.filter((one) =>
        /^ip route replace \S+\/24 dev skein-wire/.test(one),
      );
      assert.equal(wired.length, size - 1);
      return zone.counts.reads;
    }, 50));

  it('probes every path within a round with linear work, and writes nothing', () =>
    assertLinear(async (size) => {
      const zone = await settledZone(size);
      await zone.run(31_000);
      assert.equal(zone.probed.size, size - 1);
      assert.deepEqual(zone.commands, []);
      return zone.counts.reads + zone.counts.probes;
    }, 50));

  it('sends at most 20 probes a second', async () => {
    const zone = await settledZone(1_000);
    await zone.run(1_000);
    assert.equal(zone.counts.probes, 20);
  });

  it('handles the death of one machine with constant work', () =>
    assertBounded(async (size) => {
      const zone = await settledZone(size);
      zone.setStatus(7, 'dead');
      await zone.run(10);
      return zone.counts.reads + zone.counts.probes;
    }, 50));
});
