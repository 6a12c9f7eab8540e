// Merges the samples of one series from several parts of the store. Pure.

import { NO_VALUE, type Samples } from '../../../promql/leaf.ts';

/** How many of the times are at most `limitMs`. */
function countUntil(times: Float64Array, limitMs: number): number {
  let low = 0;
  let high = times.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (times[middle]! <= limitMs) low = middle + 1;
    else high = middle;
  }
  return low;
}

/** The index of the first row after the start time, and of the first row after the end time. */
export const rowsBetween = (
  times: Float64Array,
  afterMs: number,
  untilMs: number,
): readonly [number, number] => [countUntil(times, afterMs), countUntil(times, untilMs)];

/**
 * Parts overlap if the clock was set back, a crash came between two steps of the store, or a namespace was recreated.
 * The later part then wins, unless it only marks the series as stale.
 */
export function joinSamples(parts: readonly Samples[]): Samples {
  const filled = parts.filter(({ times }) => times.length > 0);
  if (filled.length === 1) return filled[0]!;
  const length = filled.reduce((sum, { times }) => sum + times.length, 0);
  const times = new Float64Array(length);
  const values = new Float64Array(length);
  let at = 0;
  let isRising = true;
  for (const part of filled) {
    isRising &&= at === 0 || part.times[0]! > times[at - 1]!;
    times.set(part.times, at);
    values.set(part.values, at);
    at += part.times.length;
  }
  return isRising ? { times, values } : inOrder(times, values);
}

function inOrder(times: Float64Array, values: Float64Array): Samples {
  const known = new Map<number, number>();
  times.forEach((atMs, at) => {
    if (values[at] !== NO_VALUE || !known.has(atMs)) known.set(atMs, values[at]!);
  });
  const rising = Float64Array.from(known.keys()).sort();
  return { times: rising, values: rising.map((atMs) => known.get(atMs)!) };
}
