// The estimate for a regular expression is never far below what the engine compiles.

import assert from 'node:assert/strict';
import * as fc from 'fast-check';
import { RE2JS } from 're2js';
import { patternSize } from '../../../actors/values/pattern-size.ts';
import { PATTERN_SIZE_LIMIT } from '../../../actors/promql/label-pattern.ts';

function compiledSize(pattern: string): number {
  try {
    return RE2JS.compile(pattern).programSize();
  } catch {
    return 0;
  }
}

describe('the size of a regular expression', () => {
  it('is at least half of its compiled program', async () => {
    const parts = String.raw`a b ( ) (?: (?i) (?P<n> | * + ? {30} {2,30} {9,} {0} [ ] [^ [:alpha:] \ \Q \E \pL \x{41} . ^ (abc) [)]`;
    const patterns = fc.array(fc.constantFrom(...parts.split(' ')), { maxLength: 12 });
    await fc.assert(
      fc.property(patterns, (tokens) => {
        const pattern = tokens.join('');
        const { instructions } = patternSize(pattern);
        return instructions > PATTERN_SIZE_LIMIT || compiledSize(pattern) <= 2 * instructions + 4;
      }),
      { seed: 35, numRuns: 5_000 },
    );
  });

  it('includes classes that are slow to compile', () => {
    assert.deepEqual(patternSize('web-[a-z]{5}'), { instructions: 9, size: 9 });
    assert.ok(patternSize(`(?i)${String.raw`[b-\x{1e942}]`.repeat(10)}`).size > PATTERN_SIZE_LIMIT);
    assert.ok(patternSize(String.raw`\pL`.repeat(500)).size > PATTERN_SIZE_LIMIT);
  });
});
