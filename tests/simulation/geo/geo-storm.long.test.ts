// Under seeded faults, writers never overlap and no loss is understated, and each safety rule is necessary for that.

import { deepEqual, match, ok } from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { askedSeed } from '../../seeds.ts';
import { withSourceEdit } from '../source-edit.ts';
import { runGeoStorm, type StormResult } from './geo-storm.ts';
import { plantedBugs } from './planted-bugs.ts';

const STORMS = 10;
const EPISODES = 6;
const RUNNER = fileURLToPath(new URL('run-storm.js', import.meta.url));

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

  for (const { rule, says, edit, episode, breaks, seed } of plantedBugs) {
    it(`need the rule ${rule}: ${says}`, async () => {
      const env = withSourceEdit(edit);
      const args = [RUNNER, String(seed), '1', episode];
      const { stdout } = await promisify(execFile)(process.execPath, args, { env });
      match(
        (JSON.parse(stdout) as StormResult).violations.join('\n'),
        new RegExp(`^${breaks}:`, 'm'),
      );
      deepEqual((await runGeoStorm(seed, 1, [episode])).violations, []);
    });
  }
});
