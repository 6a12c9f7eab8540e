// Encodes the difference of two numbers with few decimal places as a zigzag integer. Pure.
//
//   12.34 -> 12.30    with two digits it is -4, which is written as 7: 2n for those above 0, 2n - 1 for those below

/**
 * The scales for 0, 1, 2 and more decimal places, up to nanoseconds. At most eight scales, so that three bits select
 * one.
 */
export const SCALES: readonly number[] = [1, 10, 100, 1e3, 1e4, 1e6, 1e9];

const STEPS_LIMIT = 2 ** 31;

/** The encoded difference, below 2^32. 0 if `steppedBy` would not reproduce `value` exactly. */
export function differenceIn(scale: number, last: number, value: number): number {
  const times = SCALES[scale]!;
  const from = Math.round(last * times);
  const steps = Math.round(value * times) - from;
  const isExact =
    steps > -STEPS_LIMIT && steps < STEPS_LIMIT && Object.is((from + steps) / times, value);
  if (!isExact || from / times !== last) return 0;
  return steps < 0 ? -2 * steps - 1 : 2 * steps;
}

export function steppedBy(scale: number, last: number, difference: number): number {
  const times = SCALES[scale] ?? 1;
  const steps = difference % 2 === 1 ? -(difference + 1) / 2 : difference / 2;
  return (Math.round(last * times) + steps) / times;
}
