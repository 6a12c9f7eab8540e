// The kept sequences that are too costly for CI.

import { expectPass } from './expect-pass.ts';
import { isCostly, KEPT_SEQUENCES } from './kept-sequences.ts';
import { parseSequence } from './sequence.ts';

describe('the simulated owner, in long sequences', () => {
  for (const { sequence, found } of KEPT_SEQUENCES.filter(isCostly))
    it(`does not find that ${found}`, () => expectPass(parseSequence(sequence)));
});
