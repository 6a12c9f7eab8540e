// Under seeded faults, writers never overlap and no loss is understated, and each safety rule is necessary for that.

import { deepEqual, ok } from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { askedSeed } from '../../seeds.ts';
import { withSourceEdit } from '../source-edit.ts';
import { runGeoStorm, type StormResult } from './geo-storm.ts';
import { plantedBugs, type PlantedBug } from './planted-bugs.ts';

const STORMS = 10;
const EPISODES = 6;
/** Any change of the program shifts the timing of a seed, so the following seeds are tried too. */
const SEEDS_PER_BUG = 10;
const RUNNER = fileURLToPath(new URL('run-storm.js', import.meta.url));

async function findBreakingSeed(bug: PlantedBug): Promise<number | undefined> {
  const env = withSourceEdit(bug.edit);
  for (let seed = bug.seed; seed < bug.seed + SEEDS_PER_BUG; seed++) {
    const args = [RUNNER, String(seed), '1', bug.episode];
    const { stdout } = await promisify(execFile)(process.execPath, args, { env });
    const { violations } = JSON.parse(stdout) as StormResult;
    if (violations.some((violation) => violation.startsWith(`${bug.breaks}:`))) return seed;
  }
  return undefined;
}

describe('geo-replicated volumes in a storm', function () {
  // Some seeds take minutes of CPU time.
  this.timeout(1_800_000);
  const base = askedSeed ?? 39_000;
  for (let seed = base; seed < base + STORMS; seed++) {
    it(`keep their guarantees with seed ${seed}`, async () => {
      const { violations, episodes, takeovers } = await runGeoStorm(seed, EPISODES);
      deepEqual(violations, [], episodes.join(', '));
      ok(takeovers > 0);
    });
  }

  for (const bug of plantedBugs) {
    it(`need the rule ${bug.rule}: ${bug.says}`, async () => {
      const seed = await findBreakingSeed(bug);
      ok(seed !== undefined, `no storm breaks the guarantee "${bug.breaks}" without that rule`);
      deepEqual((await runGeoStorm(seed, 1, [bug.episode])).violations, []);
    });
  }
});
