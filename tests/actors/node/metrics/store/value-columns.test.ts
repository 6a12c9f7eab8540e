// Compressed numbers decompress to exactly the same bits.

import assert from 'node:assert/strict';
import * as fc from 'fast-check';
import { NO_VALUE } from '../../../../../actors/promql/leaf.ts';
import {
  createValueColumns,
  readValues,
} from '../../../../../actors/node/metrics/store/value-columns.ts';

const packed = (columns: readonly (readonly number[])[]) => {
  const all = createValueColumns();
  const numbers = columns.map(() => all.add());
  const rows = Math.max(...columns.map(({ length }) => length));
  // By rows, as they are read: the columns grow through each other.
  for (let row = 0; row < rows; row++) {
    columns.forEach((values, at) => {
      if (row < values.length) all.append(numbers[at]!, values[row]!);
    });
  }
  return numbers.map((number) => all.bytesOf(number));
};

describe('columns of values', () => {
  it('round-trip all numbers, also those with many digits, infinities and NaN', async () => {
    const number = fc.oneof(
      fc.double(),
      fc.integer(),
      fc.integer().map((value) => value / 1_000),
      fc.nat(99).map((value) => 1e6 + value / 100),
      fc.constantFrom(0, -0, NaN, Infinity, NO_VALUE, 5, 5, 5),
    );
    await fc.assert(
      fc.property(fc.array(fc.array(number, { maxLength: 200 }), { minLength: 1 }), (columns) => {
        const bytes = packed(columns);
        columns.forEach((values, at) =>
          assert.deepEqual([...readValues(bytes[at]!, values.length)], values),
        );
      }),
    );
  });

  it('take a bit for a value that stays, and a byte or two for one that grows evenly', () => {
    const still = Array.from({ length: 801 }, () => 17);
    const counter = Array.from({ length: 800 }, (_, at) => 1_000_000 + at * 7);
    const busy = Array.from({ length: 800 }, (_, at) => (70_000_000 + at * 1_700) / 1_000);
    const [one, other, seconds] = packed([still, counter, busy]);
    assert.equal(one!.length, 8 + 100);
    assert.ok(other!.length < 800, `${other!.length} bytes`);
    assert.ok(seconds!.length < 800 * 2, `${seconds!.length} bytes`);
  });
});
