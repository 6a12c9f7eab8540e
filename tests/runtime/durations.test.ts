// Each dialect of durations accepts its own syntax, and no other.

import assert from 'node:assert/strict';
import {
  GO_DURATION,
  parseDurationMs,
  parseDurationNs,
  PLAIN_DURATION,
  type DurationDialect,
} from '../../runtime/index.ts';

const ORDERED: DurationDialect = {
  units: ['y', 'm', 's', 'ms'],
  numbers: 'integer',
  isOrdered: true,
};

describe('a duration', () => {
  const cases: readonly (readonly [
    string,
    DurationDialect,
    Readonly<Record<string, number>>,
    readonly string[],
  ])[] = [
    [
      "Go's syntax",
      GO_DURATION,
      { '0': 0, '-0': 0, '+1.5h': 5_400_000, '-.5s': -500, '1.s1m': 61_000, '500µs': 0.5 },
      ['1d', '.s', '1.2.3s', '--1s', '1m-1s'],
    ],
    [
      'plain syntax',
      PLAIN_DURATION,
      { '7d': 604_800_000, '30s1m': 90_000 },
      ['0', '-1s', '1.5h', '1ms', '1234567890s'],
    ],
    [
      'an ordered syntax',
      ORDERED,
      { '1m1s1ms': 61_001, '100y1ms': 3_153_600_000_001 },
      ['1s1m', '1s1s'],
    ],
  ];
  for (const [name, dialect, valid, invalid] of cases) {
    it(`is read in ${name}`, () => {
      for (const [text, ms] of Object.entries(valid))
        assert.equal(parseDurationMs(text, dialect), ms, text);
      for (const text of [...invalid, '', '-', '5', 's', '1s5', ' 1s', '1s ', '1constructor'])
        assert.equal(parseDurationMs(text, dialect), undefined, text);
    });
  }

  it('is exact to the nanosecond', () => {
    assert.equal(parseDurationNs('2562047h47m16.8547758079s', GO_DURATION), 2n ** 63n - 1n);
  });
});
