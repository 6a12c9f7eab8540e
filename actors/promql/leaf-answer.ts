// Evaluates a leaf query on stored samples. Each peer does this for its own series.

import {
  NO_VALUE,
  stepCount,
  type Leaf,
  type LeafFunction,
  type LeafSeries,
  type Samples,
  type Steps,
  type StoredSeries,
} from './leaf.ts';
import { rangeFunctions, type Window } from './range-functions.ts';

type OfWindow = (window: Window, numbers: readonly number[]) => number;

const ofNewest: Readonly<Record<'newest' | 'newest_time', OfWindow>> = {
  newest: ({ values, end }) => values[end - 1]!,
  newest_time: ({ times, values, end }) =>
    values[end - 1] === NO_VALUE ? NO_VALUE : times[end - 1]! / 1000,
};

/** Removes stale markers, which record where a series ended. Range functions ignore them. */
function withoutMarks({ times, values }: Samples): Samples {
  if (!values.includes(NO_VALUE)) return { times, values };
  const kept = (_: number, at: number): boolean => values[at] !== NO_VALUE;
  return { times: times.filter(kept), values: values.filter(kept) };
}

/** How many samples may be looked at without a pause: about a millisecond of work. */
const TURN_SAMPLES = 200_000;
/** The range functions that sort their samples, which takes ten times as long. */
const SORTING: readonly string[] = ['quantile_over_time', 'mad_over_time'];

/** Estimates how many samples a function visits per step, from the total number of samples. Sorting counts tenfold. */
export function visitsPerStep(
  name: string,
  { startMs, endMs }: Steps,
  rangeMs: number,
  samples: number,
): number {
  const inRange = samples * (rangeMs / (endMs - startMs + rangeMs));
  return Math.max(1, inRange) * (SORTING.includes(name) ? 10 : 1);
}

/** For how many steps a function can be evaluated without a pause. */
export const stepsInTurn = (visits: number): number =>
  Math.max(1, Math.floor(TURN_SAMPLES / visits));

/**
 * Computes one value for each step from the samples in the range that ends at that step. `endOf` must never decrease.
 */
export function valuesAtSteps(
  { times, values }: Samples,
  count: number,
  endOf: (step: number) => number,
  rangeMs: number,
  work: (window: Window, step: number) => number,
): Float64Array {
  const results = new Float64Array(count);
  const window: Window = { times, values, first: 0, end: 0, startMs: 0, endMs: 0 };
  for (let step = 0; step < count; step++) {
    window.endMs = endOf(step);
    window.startMs = window.endMs - rangeMs;
    while (window.end < times.length && times[window.end]! <= window.endMs) window.end++;
    while (window.first < window.end && times[window.first]! <= window.startMs) window.first++;
    results[step] = window.first === window.end ? NO_VALUE : work(window, step);
  }
  return results;
}

function rawSamples(samples: Samples, afterMs: number, untilMs: number): Samples {
  const inside = (_: number, at: number): boolean =>
    samples.times[at]! > afterMs && samples.times[at]! <= untilMs;
  return { times: samples.times.filter(inside), values: samples.values.filter(inside) };
}

const isNewest = (apply: LeafFunction): apply is keyof typeof ofNewest => apply in ofNewest;

function answerOf(leaf: Leaf, steps: Steps, series: StoredSeries): LeafSeries {
  const { labels } = series;
  const { apply, numbers } = leaf;
  const newest = isNewest(apply);
  const rangeMs = newest ? Math.max(leaf.rangeMs, series.lookbackMs ?? 0) : leaf.rangeMs;
  const afterMs = steps.startMs - rangeMs;
  const stored = series.samples(afterMs, steps.endMs);
  const answered = (samples: Samples, work: OfWindow): LeafSeries => {
    const endOf = (step: number): number => steps.startMs + step * steps.stepMs;
    const atStep = (window: Window): number => work(window, numbers);
    const values = valuesAtSteps(samples, stepCount(steps), endOf, rangeMs, atStep);
    return { labels, values };
  };
  if (newest) return answered(stored, ofNewest[apply]);
  const samples = withoutMarks(stored);
  if (apply === 'samples') return { labels, ...rawSamples(samples, afterMs, steps.endMs) };
  return answered(samples, rangeFunctions[apply]);
}

/**
 * Evaluates a leaf query on stored series, which the caller has selected with `labelsTest` in `matchers.ts`. A store
 * with many series may call this in batches. Series without any value are left out.
 */
export function answerLeaf(leaf: Leaf, steps: Steps, stored: Iterable<StoredSeries>): LeafSeries[] {
  const results: LeafSeries[] = [];
  for (const series of stored) {
    const result = answerOf(leaf, steps, series);
    if (result.values.some((value) => value !== NO_VALUE)) results.push(result);
  }
  return results;
}
