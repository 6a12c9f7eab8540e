// Quantiles and fractions of classic histograms, whose buckets are series with the label `le`.

import { labelsKey, labelValue, withLabel, type Labels } from '../labels.ts';
import { NO_VALUE } from '../leaf.ts';
import { numberOf, numberText } from '../numbers.ts';
import type { CallNode } from '../syntax/expression.ts';
import { labelBytes, seriesWork } from '../query-budget.ts';
import { requireRows, type Later } from './evaluation.ts';
import type { Planner } from './planner.ts';
import { emptyValues, type Row } from './rows.ts';

const BUCKET = 'le';

interface Bucket {
  /** The bucket's upper bound. */
  readonly bound: number;
  /** The cumulative count: how many values are not above the bound. */
  readonly count: number;
}

interface Histogram {
  readonly labels: Labels;
  readonly buckets: { readonly bound: number; readonly row: Row }[];
}

/** Counts that differ by less than this fraction are equal apart from rounding. */
const ROUNDING = 1e-12;

async function histogramsOf(
  planner: Planner,
  rows: readonly Row[],
  at: number,
): Promise<readonly Histogram[]> {
  const found = new Map<string, Histogram>();
  for (const row of rows) {
    const rest = planner.budget.spend(2 * seriesWork(row));
    if (rest !== undefined) await rest;
    const bound = numberOf(labelValue(row.labels, BUCKET));
    if (Number.isNaN(bound)) {
      planner.evaluation.warn(
        at,
        'series without a number in their label "le" are not buckets, and were ignored',
      );
      continue;
    }
    const labels = withLabel(row.labels, BUCKET, '');
    const key = labelsKey(labels);
    const known = found.get(key);
    if (known === undefined) found.set(key, { labels, buckets: [{ bound, row }] });
    else known.buckets.push({ bound, row });
  }
  for (const { buckets } of found.values()) buckets.sort((a, b) => a.bound - b.bound);
  return [...found.values()];
}

/** A histogram's buckets at one step. Buckets with equal bounds are merged, and counts are forced to be monotonic. */
function bucketsAt({ buckets }: Histogram, step: number): { buckets: Bucket[]; mended: boolean } {
  const here: { bound: number; count: number }[] = [];
  for (const { bound, row } of buckets) {
    const count = row.values[step]!;
    if (count === NO_VALUE) continue;
    if (here.at(-1)?.bound === bound) here.at(-1)!.count += count;
    else here.push({ bound, count });
  }
  let mended = false;
  let highest = here[0]?.count ?? 0;
  for (const bucket of here) {
    const isSame = Math.abs(bucket.count - highest) <= ROUNDING * (bucket.count + highest);
    if (isSame || bucket.count < highest) {
      mended ||= !isSame;
      bucket.count = highest;
    } else highest = bucket.count;
  }
  return { buckets: here, mended };
}

/** Values are taken as evenly spread within their bucket. */
function quantileOfBuckets(quantile: number, buckets: readonly Bucket[]): number {
  if (Number.isNaN(quantile)) return NaN;
  if (quantile < 0) return -Infinity;
  if (quantile > 1) return Infinity;
  const last = buckets.at(-1);
  if (buckets.length < 2 || last!.bound !== Infinity || last!.count === 0) return NaN;
  const rank = quantile * last!.count;
  const found = buckets.findIndex(({ count }) => count >= rank);
  const index = found === -1 ? buckets.length - 1 : found;
  // The last bucket has no finite upper bound.
  if (index === buckets.length - 1) return buckets[index - 1]!.bound;
  const { bound, count } = buckets[index]!;
  if (index === 0 && bound <= 0) return bound;
  const before = index === 0 ? { bound: 0, count: 0 } : buckets[index - 1]!;
  return before.bound + (bound - before.bound) * ((rank - before.count) / (count - before.count));
}

/** How many values are not above a bound that may lie within a bucket. */
function countBelow(value: number, buckets: readonly Bucket[]): number {
  let before = { bound: buckets[0]!.bound > 0 ? 0 : -Infinity, count: 0 };
  for (const bucket of buckets) {
    if (value <= before.bound) return before.count;
    if (value < bucket.bound) {
      if (before.bound === -Infinity) return bucket.count;
      const part = (value - before.bound) / (bucket.bound - before.bound);
      return before.count + (bucket.count - before.count) * part;
    }
    before = bucket;
  }
  return before.count;
}

function shareOfBuckets(lower: number, upper: number, buckets: readonly Bucket[]): number {
  const last = buckets.at(-1);
  if (last?.bound !== Infinity || last.count === 0) return NaN;
  if (Number.isNaN(lower) || Number.isNaN(upper)) return NaN;
  if (lower >= upper) return 0;
  return (countBelow(upper, buckets) - countBelow(lower, buckets)) / last.count;
}

/** Formats a quantile like the `quantile` label of summaries: `0.5`, `1.0`. */
const shareText = (quantile: number): string =>
  Number.isInteger(quantile) ? `${numberText(quantile)}.0` : numberText(quantile);

function checkShare({ evaluation }: Planner, at: number, quantiles: Float64Array): void {
  const invalid = quantiles.find((quantile) => !(quantile >= 0 && quantile <= 1));
  if (invalid !== undefined) {
    evaluation.warn(at, `a quantile must be between 0 and 1, got ${invalid}`);
  }
}

/** Computes one value for each histogram and step. */
async function worked(
  planner: Planner,
  rows: readonly Row[],
  at: number,
  work: (buckets: readonly Bucket[], step: number) => number,
): Promise<readonly Row[]> {
  const { count, evaluation, budget } = planner;
  const results: Row[] = [];
  for (const histogram of await histogramsOf(planner, rows, at)) {
    const values = emptyValues(count);
    for (let step = 0; step < count; step++) {
      const rest = budget.spend(2 * histogram.buckets.length);
      if (rest !== undefined) await rest;
      const { buckets, mended } = bucketsAt(histogram, step);
      if (buckets.length === 0) continue;
      if (mended) {
        evaluation.inform(at, 'some bucket counts were not monotonic, and were corrected');
      }
      values[step] = work(buckets, step);
    }
    results.push({ labels: histogram.labels, values, nameless: true });
  }
  return results;
}

export function planHistogram(planner: Planner, node: CallNode): Later<readonly Row[]> {
  const vector = node.arguments.find(({ type }) => type === 'vector')!;
  const rows = planner.vector(vector);
  const numbers = node.arguments
    .filter(({ type }) => type === 'scalar')
    .map((one) => [one.at, planner.scalar(one)] as const);
  if (node.name === 'histogram_fraction') {
    const [lower, upper] = numbers.map(([, values]) => values);
    return async () => {
      const from = await lower!();
      const to = await upper!();
      return worked(planner, await rows(), vector.at, (buckets, step) =>
        shareOfBuckets(from[step]!, to[step]!, buckets),
      );
    };
  }
  const label = node.arguments.find((one) => one.kind === 'string')?.value;
  return async () => {
    const found = await rows();
    const all: Row[] = [];
    for (const [at, values] of numbers) {
      const quantiles = await values();
      checkShare(planner, at, quantiles);
      const results = await worked(planner, found, vector.at, (buckets, step) =>
        quantileOfBuckets(quantiles[step]!, buckets),
      );
      if (label === undefined) return results;
      const text = shareText(quantiles[0]!);
      requireRows(all.length + results.length);
      await planner.budget.each(results, seriesWork, (row) => {
        const labels = withLabel(row.labels, label, text);
        planner.budget.hold(labelBytes(labels) + row.values.byteLength);
        all.push({ ...row, labels });
      });
    }
    return all;
  };
}
