// Sequences survive their form as text, and shrink to the steps that matter.

import assert from 'node:assert/strict';
import { generateSequence } from './generator.ts';
import { formatSequence, parseSequence } from './sequence.ts';
import { shrinkSequence } from './shrink.ts';

describe('a sequence of the simulated owner', () => {
  it('is the same after it was printed and parsed', () => {
    for (let seed = 1; seed <= 200; seed++) {
      const generated = generateSequence(seed);
      const parsed = parseSequence(formatSequence(generated));
      assert.deepEqual(parsed.setup, generated.setup);
      assert.equal(formatSequence(parsed), formatSequence(generated));
    }
  });

  it('shrinks to the setup and the steps that a failure needs', async () => {
    const failing = parseSequence(
      '3 files pg machines=3,1,1: stop pg; move office @paris &; wait 3; off aws 20; move paris; wait 1',
    );
    const shrunk = await shrinkSequence(failing, async ({ setup, steps }) => {
      const moves = steps.filter(({ action }) => action === 'move');
      return setup.apps.includes('pg') && moves.length === 2 ? steps.length : undefined;
    });
    assert.equal(formatSequence(shrunk), '3 pg: move office; move paris');
  });
});
