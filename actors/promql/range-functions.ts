// PromQL's functions over a range of one series: from some samples to one number.

import { exactMean, ExactSum, exactVariance } from './exact-sum.ts';
import { NO_VALUE, type RangeFunction } from './leaf.ts';
import { lineThrough } from './regression.ts';
import { quantileOf } from './quantile.ts';

/**
 * The samples with indexes from `first` up to but excluding `end`, whose times lie in `(startMs, endMs]`. Never empty.
 */
export interface Window {
  readonly times: Float64Array;
  readonly values: Float64Array;
  first: number;
  end: number;
  startMs: number;
  endMs: number;
}

const sizeOf = ({ first, end }: Window): number => end - first;
const valueAt =
  ({ values, first }: Window) =>
  (index: number): number =>
    values[first + index]!;
const valuesOf = ({ values, first, end }: Window): Float64Array => values.subarray(first, end);

/** How much a counter has increased, corrected for resets. */
function rise({ values, first, end }: Window, isCounter: boolean): number {
  let risen = values[end - 1]! - values[first]!;
  if (!isCounter) return risen;
  for (let at = first + 1; at < end; at++) {
    if (values[at]! < values[at - 1]!) risen += values[at - 1]!;
  }
  return risen;
}

/**
 * The increase over the whole range, although samples rarely lie at its ends. It is extrapolated to an end that is
 * about one sample interval away, otherwise by half an interval, and never to where a counter would be below zero.
 */
function extrapolated(window: Window, isCounter: boolean, seconds = 1): number {
  const { times, values, first, end, startMs, endMs } = window;
  if (end - first < 2) return NO_VALUE;
  const risen = rise(window, isCounter);
  const seen = times[end - 1]! - times[first]!;
  const distance = seen / (end - first - 1);
  const reach = (gap: number): number => (gap >= distance * 1.1 ? distance / 2 : gap);
  let before = reach(times[first]! - startMs);
  if (isCounter && risen > 0 && values[first]! >= 0) {
    before = Math.min(before, seen * (values[first]! / risen));
  }
  return risen * ((seen + before + reach(endMs - times[end - 1]!)) / seen / seconds);
}

/** The difference of the last two samples, and their distance in seconds. */
function lastStep(window: Window, isCounter: boolean): readonly [number, number] | undefined {
  const { times, values, end } = window;
  if (sizeOf(window) < 2) return undefined;
  const before = values[end - 2]!;
  const last = values[end - 1]!;
  const started = isCounter && last < before;
  return [started ? last : last - before, (times[end - 1]! - times[end - 2]!) / 1000];
}

/** The index of the best value according to the comparison. */
function bestIndexOf(
  { values, first, end }: Window,
  better: (a: number, b: number) => boolean,
): number {
  let best = first;
  for (let at = first + 1; at < end; at++) {
    if (better(values[at]!, values[best]!) || Number.isNaN(values[best]!)) best = at;
  }
  return best;
}

/** Counts the pairs of consecutive samples that satisfy `test`. */
function steps({ values, first, end }: Window, test: (a: number, b: number) => boolean): number {
  let count = 0;
  for (let at = first + 1; at < end; at++) if (test(values[at - 1]!, values[at]!)) count++;
  return count;
}

function smoothed(window: Window, smoothing: number, trending: number): number {
  const { values, first, end } = window;
  if (sizeOf(window) < 2) return NO_VALUE;
  let level = values[first]!;
  let before = level;
  let trend = values[first + 1]! - level;
  for (let at = first + 1; at < end; at++) {
    if (at > first + 1) trend = trending * (level - before) + (1 - trending) * trend;
    before = level;
    level = smoothing * values[at]! + (1 - smoothing) * (level + trend);
  }
  return level;
}

function deviation(window: Window): number {
  const values = valuesOf(window);
  if (values.some(Number.isNaN)) return NaN;
  const median = quantileOf(0.5, values);
  const distances = values.map((value) => Math.abs(value - median));
  return quantileOf(0.5, distances);
}

/**
 * The area under the samples, in values times seconds. Between two samples, `strategy` selects the left value (0), the
 * right value (1), or linear interpolation (2). NaN counts as 0.
 */
function area({ times, values, first, end }: Window, strategy: number): number {
  const sum = new ExactSum();
  const heightAt = (at: number): number => (Number.isNaN(values[at]!) ? 0 : values[at]!);
  for (let at = first + 1; at < end; at++) {
    const left = heightAt(at - 1);
    const right = heightAt(at);
    const width = (times[at]! - times[at - 1]!) / 1000;
    if (strategy !== 1) sum.add(strategy === 0 ? left * width : (left / 2) * width);
    if (strategy !== 0) sum.add(strategy === 1 ? right * width : (right / 2) * width);
  }
  return sum.value;
}

const seconds = (ms: number): number => ms / 1000;

export const rangeFunctions: Readonly<
  Record<RangeFunction, (window: Window, numbers: readonly number[]) => number>
> = {
  rate: (window) => extrapolated(window, true, seconds(window.endMs - window.startMs)),
  increase: (window) => extrapolated(window, true),
  delta: (window) => extrapolated(window, false),
  irate: (window) => {
    const step = lastStep(window, true);
    return step === undefined ? NO_VALUE : step[0] / step[1];
  },
  idelta: (window) => lastStep(window, false)?.[0] ?? NO_VALUE,
  avg_over_time: (window) => exactMean(sizeOf(window), valueAt(window)),
  min_over_time: (window) => window.values[bestIndexOf(window, (a, b) => a < b)]!,
  max_over_time: (window) => window.values[bestIndexOf(window, (a, b) => a > b)]!,
  sum_over_time: ({ values, first, end }) => {
    const sum = new ExactSum();
    for (let at = first; at < end; at++) sum.add(values[at]!);
    return sum.value;
  },
  count_over_time: sizeOf,
  last_over_time: ({ values, end }) => values[end - 1]!,
  first_over_time: ({ values, first }) => values[first]!,
  present_over_time: () => 1,
  stddev_over_time: (window) => Math.sqrt(exactVariance(sizeOf(window), valueAt(window))),
  stdvar_over_time: (window) => exactVariance(sizeOf(window), valueAt(window)),
  quantile_over_time: (window, [quantile]) => quantileOf(quantile!, valuesOf(window)),
  mad_over_time: deviation,
  ts_of_min_over_time: (window) => seconds(window.times[bestIndexOf(window, (a, b) => a <= b)]!),
  ts_of_max_over_time: (window) => seconds(window.times[bestIndexOf(window, (a, b) => a >= b)]!),
  ts_of_first_over_time: ({ times, first }) => seconds(times[first]!),
  ts_of_last_over_time: ({ times, end }) => seconds(times[end - 1]!),
  changes: (window) => steps(window, (a, b) => a !== b && !(Number.isNaN(a) && Number.isNaN(b))),
  resets: (window) => steps(window, (a, b) => b < a),
  deriv: (window) =>
    sizeOf(window) < 2 ? NO_VALUE : lineThrough(window, window.times[window.first]!).slope,
  predict_linear: (window, [ahead]) => {
    if (sizeOf(window) < 2) return NO_VALUE;
    const { slope, height } = lineThrough(window, window.endMs);
    return slope * ahead! + height;
  },
  double_exponential_smoothing: (window, [smoothing, trending]) =>
    smoothed(window, smoothing!, trending!),
  integral: (window, [strategy = 2]) => area(window, strategy),
};
