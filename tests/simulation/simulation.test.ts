// Whole clusters survive seeded storms of faults, and a seed determines its run.

import { deepEqual, equal, notEqual, ok } from 'node:assert/strict';
import { askedSeed } from '../seeds.ts';
import { runScenario } from './scenario.ts';
import { weather } from './weather.ts';

/** SKEIN_SEED adds one more. */
const usualSeeds = [101, 102, 103, 104, 105, 106, 107, 108, 109, 110];
const sizes = [3, 5, 10, 4, 3] as const;
const minutes = 0.5;

// Real time depends on the machine, so the run is bounded by virtual time.

describe('a simulated cluster', function () {
  for (const [i, seed] of usualSeeds.entries()) {
    const peers = sizes[i % sizes.length]!;
    it(`of ${peers} peers heals after the storm of seed ${seed}`, async () => {
      const report = await weather({ seed, peers, minutes });
      ok(report.writes.acknowledged > 0, 'clients got something done');
    });
  }

  for (const [seed, peers] of [
    [111, 3],
    [112, 3],
    [113, 5],
  ] as const) {
    it(`of ${peers} peers, one a witness, heals after the storm of seed ${seed}`, async () => {
      await weather({ seed, peers, witnesses: 1, minutes });
    });
  }

  for (const seed of askedSeed === undefined ? [] : [askedSeed]) {
    it(`of 10 peers heals after the storm of seed ${seed}, which SKEIN_SEED names`, async () => {
      await weather({ seed, minutes: 1 });
    });
  }

  it('replays a seed to the last event, and differs for another seed', async () => {
    const options = { seed: 7, peers: 3, minutes: 0.3 };
    const first = await runScenario(options);
    const second = await runScenario(options);
    equal(second.digest, first.digest);
    deepEqual(second.lines, first.lines);
    const other = await runScenario({ ...options, seed: 8 });
    notEqual(other.digest, first.digest);
  });

  it('is found out when its disks lie about what they keep', async () => {
    const faults = ['lie', 'blackout', 'crash'] as const;
    const report = await runScenario({ seed: 3, peers: 3, minutes: 0.5, faults });
    ok(report.wrongs.length > 0, 'the judge must see that acknowledged writes are lost');
  });
});
