// The simulated owner finds each planted bug with generated sequences, and each bug's kept sequence still shows it.

import assert from 'node:assert/strict';
import { expectPass } from './expect-pass.ts';
import { generateSequence } from './generator.ts';
import { KEPT_SEQUENCES } from './kept-sequences.ts';
import { PLANTED_BUGS } from './planted-bugs.ts';
import { generateProjectSequence } from './project/generator.ts';
import { runWithPlantedBug } from './with-planted-bug.ts';

const SEED_LIMIT = 300;

/** The seed of the first sequence that fails with the bug. */
async function findFailure(bug: string, flags: readonly string[]): Promise<number> {
  let output = '';
  await runWithPlantedBug(bug, ['--owner', '--bail', ...flags], (text) => (output += text));
  const [, seed] = /failed seeds: (\d+)/.exec(output) ?? [];
  assert.ok(seed !== undefined, `no sequence failed:\n${output}`);
  return Number(seed);
}

describe('the simulated owner, with a planted bug', function () {
  this.timeout(3_600_000);
  for (const { name, says, seed, isOfProject } of PLANTED_BUGS) {
    it(`finds unaided that ${says}`, async () => {
      const flags = [
        `--seed=${seed}`,
        `--count=${SEED_LIMIT}`,
        ...(isOfProject ? ['--project'] : []),
      ];
      const generate = isOfProject ? generateProjectSequence : generateSequence;
      const found = await findFailure(name, flags);
      if (found !== seed)
        console.log(`      To save the search, set the seed of ${name} to ${found}.`);
      await expectPass(generate(found));
    });
  }

  for (const { sequence, plantedBug } of KEPT_SEQUENCES) {
    if (plantedBug === undefined) continue;
    it(`shows ${plantedBug} with its kept sequence`, () =>
      findFailure(plantedBug, [`--replay=${sequence}`]));
  }
});
