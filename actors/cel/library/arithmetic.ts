// CEL's arithmetic operators on numbers, strings, lists, durations and timestamps.

import type { Bound } from '../cost/bound.ts';
import { perCharacter } from '../cost/prices.ts';
import { together, UNBOUNDED, type SizeRange } from '../cost/size-range.ts';
import { ExpressionError } from '../expression-error.ts';
import { durationOf, timestampOf } from '../times.ts';
import { checkedInt, Double, Uint, type Duration, type Timestamp } from '../values.ts';
import { mergedLists } from './merged-lists.ts';
import type { Implementation } from './signature.ts';

type Int = number | bigint;

const UINT_LIMIT = 2n ** 64n;

export function uintOf(value: bigint): Uint {
  if (value < 0n || value >= UINT_LIMIT) throw new ExpressionError('unsigned integer overflow');
  return new Uint(value);
}

/** Integer arithmetic: fast for small numbers, exact for large numbers. Never yields negative zero. */
const ints =
  (quick: (one: number, two: number) => number, exact: (one: bigint, two: bigint) => bigint) =>
  (one: Int, two: Int): Int => {
    if (typeof one === 'number' && typeof two === 'number') {
      const result = quick(one, two);
      if (Number.isSafeInteger(result)) return result + 0;
    }
    return checkedInt(exact(BigInt(one), BigInt(two)));
  };

const uints =
  (exact: (one: bigint, two: bigint) => bigint) =>
  (one: Uint, two: Uint): Uint =>
    uintOf(exact(one.value, two.value));

const doubles =
  (run: (one: number, two: number) => number) =>
  (one: Double, two: Double): Double =>
    new Double(run(one.value, two.value));

const nonZero = <T extends Int>(value: T, what: string): T => {
  // oxlint-disable-next-line eqeqeq
  if (value == 0) throw new ExpressionError(`${what} by zero`);
  return value;
};

const bothSizes = (one: Bound, two: Bound): SizeRange => together(one.size, two.size);
const joining = {
  cost: (one: number, two: number) => perCharacter(Math.min(UNBOUNDED, one + two)),
  size: bothSizes,
};

export const ARITHMETIC: Readonly<Record<string, Implementation>> = {
  '_+_(int, int): int': ints(
    (one, two) => one + two,
    (one, two) => one + two,
  ),
  '_+_(uint, uint): uint': uints((one, two) => one + two),
  '_+_(double, double): double': doubles((one, two) => one + two),
  '_+_(string, string): string': { run: (one: string, two: string) => one + two, ...joining },
  '_+_(bytes, bytes): bytes': {
    run: (one: Uint8Array, two: Uint8Array) => new Uint8Array(Buffer.concat([one, two])),
    ...joining,
  },
  '_+_(list(A), list(A)): list(A)': { spend: mergedLists, size: bothSizes },
  '_+_(duration, duration): duration': (one: Duration, two: Duration) =>
    durationOf(one.nanos + two.nanos),
  '_+_(duration, timestamp): timestamp': (one: Duration, two: Timestamp) =>
    timestampOf(one.nanos + two.nanos),
  '_+_(timestamp, duration): timestamp': (one: Timestamp, two: Duration) =>
    timestampOf(one.nanos + two.nanos),
  '_-_(int, int): int': ints(
    (one, two) => one - two,
    (one, two) => one - two,
  ),
  '_-_(uint, uint): uint': uints((one, two) => one - two),
  '_-_(double, double): double': doubles((one, two) => one - two),
  '_-_(duration, duration): duration': (one: Duration, two: Duration) =>
    durationOf(one.nanos - two.nanos),
  '_-_(timestamp, duration): timestamp': (one: Timestamp, two: Duration) =>
    timestampOf(one.nanos - two.nanos),
  '_-_(timestamp, timestamp): duration': (one: Timestamp, two: Timestamp) =>
    durationOf(one.nanos - two.nanos),
  '_*_(int, int): int': ints(
    (one, two) => one * two,
    (one, two) => one * two,
  ),
  '_*_(uint, uint): uint': uints((one, two) => one * two),
  '_*_(double, double): double': doubles((one, two) => one * two),
  // The remainder is subtracted first, since a floating-point quotient may be rounded up.
  '_/_(int, int): int': ints(
    (one, two) => (one - (one % two)) / nonZero(two, 'division'),
    (one, two) => one / nonZero(two, 'division'),
  ),
  '_/_(uint, uint): uint': uints((one, two) => one / nonZero(two, 'division')),
  '_/_(double, double): double': doubles((one, two) => one / two),
  '_%_(int, int): int': ints(
    (one, two) => one % nonZero(two, 'modulus'),
    (one, two) => one % nonZero(two, 'modulus'),
  ),
  '_%_(uint, uint): uint': uints((one, two) => one % nonZero(two, 'modulus')),
  '-_(int): int': (value: Int) => checkedInt(-BigInt(value)),
  '-_(double): double': ({ value }: Double) => new Double(-value),
};
