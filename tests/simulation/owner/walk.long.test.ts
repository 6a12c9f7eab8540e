// The simulated owner loses no data in many generated sequences.

import { askedSeed } from '../../seeds.ts';
import { expectPass } from './expect-pass.ts';
import { generateSequence } from './generator.ts';
import { generateProjectSequence } from './project/generator.ts';

const SEED_COUNT = 100;
const PROJECT_SEED_COUNT = 30;

describe('a walk of the simulated owner', () => {
  const first = askedSeed ?? 1;
  for (let seed = first; seed < first + SEED_COUNT; seed++)
    it(`keeps its data with seed ${seed}`, () => expectPass(generateSequence(seed)));
  for (let seed = first; seed < first + PROJECT_SEED_COUNT; seed++)
    it(`operates a project with seed ${seed}`, () => expectPass(generateProjectSequence(seed)));
});
