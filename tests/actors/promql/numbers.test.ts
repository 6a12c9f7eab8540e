// Numbers as Prometheus reads and writes them.

import assert from 'node:assert/strict';
import { numberOf, numberText, plainText } from '../../../actors/promql/numbers.ts';

describe('numbers as texts', () => {
  it('are written as Prometheus writes them', () => {
    const texts = [0.1, 1e21, 1e-7, 123_456_789, Infinity, -Infinity, NaN].map(numberText);
    assert.deepEqual(texts, ['0.1', '1e+21', '1e-07', '123456789', '+Inf', '-Inf', 'NaN']);
  });

  it('have all their digits in labels', () => {
    assert.deepEqual([1e21, -1.5e22, 1.25e-7].map(plainText), [
      '1000000000000000000000',
      '-15000000000000000000000',
      '0.000000125',
    ]);
  });

  it('are read in all forms of Go, and nothing else is', () => {
    const values = ['0x1F', '0755', '1_000', '-.5e1', '+Inf'].map(numberOf);
    assert.deepEqual(values, [31, 493, 1000, -5, Infinity]);
    assert.ok(['', '1..2', '0x', 'five', '1e'].every((text) => Number.isNaN(numberOf(text))));
  });
});
