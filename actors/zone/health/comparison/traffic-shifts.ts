// Finds when a share of a Service's requests began to go wrong, and what that share was before. Pure.

import {
  slowerThan,
  totalOf,
  type Interval,
  type RequestCounts,
} from '../symptoms/request-counts.ts';
import type { Onset } from '../symptoms/symptom.ts';

/** An interval ends with a scrape, which was up to this long before the interval's nominal end. */
export const SCRAPE_MS = 30_000;
/** A stretch of good requests ends a fault if the fault would have spoiled this many of them. */
const SIGNIFICANT = 5;
/** A quiet site may have had no request for this long. */
const QUIET_MS = 300_000;
/** The past that counts as usual has at least the first number of requests, and no intervals beyond the second. */
const BASELINE_REQUESTS = [10, 200] as const;
/** Bad requests must have become this many times as frequent. */
const FACTOR = 4;
/**
 * Slowness counts from these times on, in seconds: each with the bound that most responses met before, and the share that
 * must be slow. A busy minute delays some responses by a second.
 */
const SLOW_BOUNDS = [
  [10, 2.5, 0.25],
  [5, 1, 0.25],
  [2.5, 0.5, 0.25],
  [1, 0.25, 0.5],
  [0.5, 0.1, 0.6],
] as const;

export const FASTEST_SLOW_SECONDS: number = SLOW_BOUNDS.at(-1)![0];

type Count = (counts: RequestCounts) => number;

export interface Shift {
  readonly onset: Onset;
  readonly since: readonly Interval[];
  /** The intervals just before. Empty if they have too few requests to compare. */
  readonly baseline: readonly Interval[];
  readonly bad: number;
  readonly share: number;
  /** Whether there is a baseline, and the share was much smaller in it. */
  readonly isNew: boolean;
}

export const sumOf = (intervals: readonly Interval[], count: Count): number =>
  intervals.reduce((sum, interval) => sum + count(interval), 0);

const shareOf = (intervals: readonly Interval[], badOf: Count, allOf: Count): number =>
  Math.min(1, sumOf(intervals, badOf) / (sumOf(intervals, allOf) || 1));

/** The indexes of the first and the last interval of the newest run of bad requests. */
function newestRun(
  timeline: readonly Interval[],
  badOf: Count,
  allOf: Count,
): readonly [number, number] | undefined {
  const last = timeline.findLastIndex((interval) => badOf(interval) > 0);
  if (last < 0) return undefined;
  let first = last;
  for (let index = last - 1; index >= 0; index--) {
    const share = shareOf(timeline.slice(first, last + 1), badOf, allOf);
    const interval = timeline[index]!;
    if (badOf(interval) > 0 && badOf(interval) >= (allOf(interval) * share) / FACTOR) first = index;
    else if (share * sumOf(timeline.slice(index, first), allOf) >= SIGNIFICANT) break;
  }
  return [first, last];
}

function baselineOf(before: readonly Interval[], allOf: Count): readonly Interval[] {
  const [least, enough] = BASELINE_REQUESTS;
  const start = before.findLastIndex((_, index) => sumOf(before.slice(index), allOf) >= enough);
  const first = start >= 0 ? start : before.findIndex((interval) => allOf(interval) > 0);
  return sumOf(before, allOf) >= least ? before.slice(first) : [];
}

export const onsetIn = ({ startMs, endMs }: Interval): Onset => ({
  earliestMs: startMs - SCRAPE_MS,
  latestMs: endMs,
});

/** Undefined if there are no bad requests, or they have ended. */
export function findShift(
  timeline: readonly Interval[],
  badOf: Count,
  allOf: Count = totalOf,
): Shift | undefined {
  const [first, last] = newestRun(timeline, badOf, allOf) ?? [];
  if (first === undefined || last === undefined) return undefined;
  const since = timeline.slice(first, last + 1);
  const share = shareOf(since, badOf, allOf);
  const hasEnded =
    share * sumOf(timeline.slice(last + 1), allOf) >= SIGNIFICANT ||
    timeline.at(-1)!.endMs - timeline[last]!.endMs >= QUIET_MS;
  if (hasEnded) return undefined;
  const baseline = baselineOf(timeline.slice(0, first), allOf);
  const isNew = baseline.length > 0 && FACTOR * shareOf(baseline, badOf, allOf) <= share;
  return { onset: onsetIn(since[0]!), since, baseline, bad: sumOf(since, badOf), share, isNew };
}

export interface Slowdown extends Shift {
  /** The bad requests take longer than this. */
  readonly seconds: number;
  /** Half of the requests took at most this long before. */
  readonly usualSeconds: number;
}

/** Whether many responses take several times as long as most did before. */
export function findSlowdown(timeline: readonly Interval[]): Slowdown | undefined {
  const answered: Count = ({ fromPods }) => fromPods;
  for (const [seconds, fastSeconds, leastShare] of SLOW_BOUNDS) {
    const shift = findShift(timeline, (counts) => slowerThan(counts, seconds), answered);
    if (shift?.isNew !== true || shift.bad < SIGNIFICANT || shift.share < leastShare) continue;
    const usualSeconds = Object.keys(
      Object.assign({}, ...shift.baseline.map(({ within }) => within)),
    )
      .map(Number)
      .sort((a, b) => a - b)
      .find((bound) => shareOf(shift.baseline, (one) => slowerThan(one, bound), answered) <= 0.5);
    if (usualSeconds === undefined || usualSeconds > fastSeconds) continue;
    // A response is counted when it comes.
    const onset = { ...shift.onset, earliestMs: shift.onset.earliestMs - seconds * 1_000 };
    return { ...shift, onset, seconds, usualSeconds };
  }
  return undefined;
}

/** Requests a millisecond. */
export const rateOf = (intervals: readonly Interval[], count: Count): number =>
  sumOf(intervals, count) / (intervals.at(-1)!.endMs - intervals[0]!.startMs);
