// Partial aggregation: groups of series, and the aggregates that can be computed in parts, so that a peer sends one
// series instead of thousands.

import { ExactSum } from './exact-sum.ts';
import { chosenLabels, isNameLabel, labelsKey, METRIC_NAME, type Labels } from './labels.ts';
import { NO_VALUE, type Fold, type LeafSeries } from './leaf.ts';
import type { Grouping } from './syntax/expression.ts';

export const isOfGroup = (name: string, { labels: named, without }: Grouping): boolean =>
  without ? !named.includes(name) && !isNameLabel(name) : named.includes(name);

/** The members of each group, by the text of its labels. */
function groupsOf<T extends { readonly labels: Labels }>(
  all: readonly T[],
  isKept: (name: string) => boolean,
): ReadonlyMap<string, { readonly labels: Labels; readonly rows: readonly T[] }> {
  const groups = new Map<string, { readonly labels: Labels; readonly rows: T[] }>();
  for (const one of all) {
    const labels = chosenLabels(one.labels, isKept);
    const key = labelsKey(labels);
    const group = groups.get(key);
    if (group === undefined) groups.set(key, { labels, rows: [one] });
    else group.rows.push(one);
  }
  return groups;
}

/** The minimum or maximum. The result is NaN only if all values are NaN. */
const extreme = (values: Float64Array, better: (a: number, b: number) => boolean): number =>
  values.reduce((best, value) => (better(value, best) || Number.isNaN(best) ? value : best));

function sum(values: Float64Array): number {
  const exact = new ExactSum();
  for (const value of values) exact.add(value);
  return exact.value;
}

/** For each aggregation, the function that combines a group's partial results into the group's total. */
export const ofParts: Readonly<Record<Fold['by'], (values: Float64Array) => number>> = {
  sum,
  count: sum,
  min: (values) => extreme(values, (a, b) => a < b),
  max: (values) => extreme(values, (a, b) => a > b),
};

/** The values that the series have at this step, written into the buffer `room`. */
export function presentAt(
  all: readonly { readonly values: Float64Array }[],
  step: number,
  scratch: Float64Array,
): Float64Array {
  let size = 0;
  for (const { values } of all) if (values[step] !== NO_VALUE) scratch[size++] = values[step]!;
  return scratch.subarray(0, size);
}

const counted = ({ labels, values }: LeafSeries): LeafSeries => ({
  labels,
  values: values.map((value) => (value === NO_VALUE ? NO_VALUE : 1)),
});

/**
 * Adds series to the results for their groups. Metrics stay separate, because their names are dropped only at the very
 * end of a query.
 */
export function foldInto(
  results: Map<string, LeafSeries>,
  fold: Fold,
  series: readonly LeafSeries[],
): void {
  const parts = fold.by === 'count' ? series.map(counted) : series;
  const isKept = (name: string): boolean => name === METRIC_NAME || isOfGroup(name, fold);
  for (const [key, { labels, rows }] of groupsOf(parts, isKept)) {
    const before = results.get(key);
    const all = before === undefined ? rows : [before, ...rows];
    const scratch = new Float64Array(all.length);
    const values = all[0]!.values.map((_, step) => {
      const present = presentAt(all, step, scratch);
      return present.length === 0 ? NO_VALUE : ofParts[fold.by](present);
    });
    results.set(key, { labels, values });
  }
}
