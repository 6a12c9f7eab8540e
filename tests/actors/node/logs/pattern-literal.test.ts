// A literal extracted from a pattern occurs in every text that the pattern matches.

import assert from 'node:assert/strict';
import { literalIn } from '../../../../actors/node/logs/pattern-literal.ts';

const KNOWN: readonly (readonly [string, string])[] = [
  ['customer \\d+ in', 'customer '],
  ['^GET /api/v1\\.2$', 'GET /api/v1.2'],
  ['colou?r', 'colo'],
  ['ab{0,3}cdef', 'cdef'],
  ['x*', ''],
  ['one|other', ''],
  ['(?i)error', ''],
  ['a(bcd)*ef', 'ef'],
  ['[[:alpha:]"]+ wait', ' wait'],
  ['[]abc]defg', 'defg'],
  ['\\Qa.b\\E', ''],
  ['\\x41bcd', ''],
];

describe('the literal of a pattern', () => {
  for (const [pattern, literal] of KNOWN) {
    it(`of ${pattern} is ${JSON.stringify(literal)}`, () => {
      assert.equal(literalIn(pattern), literal);
    });
  }
});
