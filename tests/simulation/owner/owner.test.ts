// The simulated owner loses no data in the kept sequences and with a few seeds, and its runs can be repeated.

import assert from 'node:assert/strict';
import { askedSeed } from '../../seeds.ts';
import { expectPass } from './expect-pass.ts';
import { generateSequence } from './generator.ts';
import { KEPT_SEQUENCES } from './kept-sequences.ts';
import { parseSequence } from './sequence.ts';

const SEED_COUNT = 2;

describe('the simulated owner', () => {
  for (const { sequence, found } of KEPT_SEQUENCES)
    it(`does not find that ${found}`, () => expectPass(parseSequence(sequence)));

  const first = askedSeed ?? 1;
  for (let seed = first; seed < first + SEED_COUNT; seed++)
    it(`keeps its data with seed ${seed}`, () => expectPass(generateSequence(seed)));

  it('repeats a run exactly, with commands that watch and that load modules', async () => {
    const sequence = parseSequence('1 files goal: move office &; restart files; goal nothing');
    const [one, other] = [await expectPass(sequence), await expectPass(sequence)];
    assert.deepEqual(other, one);
  });
});
