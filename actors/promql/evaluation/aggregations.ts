// Aggregations: many series become one for each group, or a few of them are chosen.

import { exactMean, exactVariance } from '../exact-sum.ts';
import { isOfGroup, ofParts, presentAt } from '../groups.ts';
import { chosenLabels, labelsKey, withLabel, type Labels } from '../labels.ts';
import { FOLDS, NO_VALUE, SERIES_LIMIT, VALUES_LIMIT } from '../leaf.ts';
import { plainText } from '../numbers.ts';
import { labelBytes, seriesWork } from '../query-budget.ts';
import { QueryError } from '../query-error.ts';
import { quantileOf } from '../quantile.ts';
import type { AggregationNode, Grouping } from '../syntax/expression.ts';
import { planSelector } from './calls.ts';
import { chosenRows, isChoice, requireNumbers } from './choices.ts';
import type { Later } from './evaluation.ts';
import type { Planner } from './planner.ts';
import { isForPeers, planOverRange } from './ranges.ts';
import { emptyValues, groupedRows, type Row } from './rows.ts';

/**
 * For each aggregation operator, the function that reduces a group's values at one step (never empty) to a single
 * value.
 */
const reductions: Readonly<Record<string, (values: Float64Array, parameter: number) => number>> = {
  ...ofParts,
  avg: (values) => exactMean(values.length, (index) => values[index]!),
  count: (values) => values.length,
  group: () => 1,
  stddev: (values) => Math.sqrt(exactVariance(values.length, (index) => values[index]!)),
  stdvar: (values) => exactVariance(values.length, (index) => values[index]!),
  quantile: (values, quantile) => quantileOf(quantile, values),
};

async function reduced(
  { budget, count }: Planner,
  labels: Labels,
  rows: readonly Row[],
  reduce: (values: Float64Array, step: number) => number,
): Promise<Row> {
  const values = emptyValues(count);
  const scratch = new Float64Array(rows.length);
  for (let step = 0; step < count; step++) {
    const rest = budget.spend(rows.length);
    if (rest !== undefined) await rest;
    const present = presentAt(rows, step, scratch);
    if (present.length > 0) values[step] = reduce(present, step);
  }
  return { labels, values, nameless: rows.some(({ nameless }) => nameless) };
}

/** `count_values("version", build_info)`: how many series have each value. */
async function countedValues(
  { budget, count }: Planner,
  rows: readonly Row[],
  label: string,
  { labels: named, without }: Grouping,
): Promise<readonly Row[]> {
  const grouping = { without, labels: without ? named : [...named, label] };
  // Each distinct value becomes a series over all steps, and a busy metric has a different value at each step.
  const limit = Math.min(SERIES_LIMIT, Math.ceil(VALUES_LIMIT / count));
  const counts = new Map<string, Row>();
  for (const row of rows) {
    await budget.spend(count);
    for (let step = 0; step < count; step++) {
      const value = row.values[step]!;
      if (value === NO_VALUE) continue;
      const rest = budget.spend(seriesWork(row));
      if (rest !== undefined) await rest;
      const withValue = withLabel(row.labels, label, plainText(value));
      const labels = chosenLabels(withValue, (name) => isOfGroup(name, grouping));
      const key = labelsKey(labels);
      if (!counts.has(key)) budget.hold(labelBytes(labels) + 8 * count);
      const known = counts.getOrInsertComputed(key, () => ({
        labels,
        values: emptyValues(count),
        nameless: false,
      }));
      if (counts.size > limit) {
        throw new QueryError(
          `count_values finds more than ${limit} values: round them, or query a shorter time range`,
        );
      }
      known.values[step] = known.values[step] === NO_VALUE ? 1 : known.values[step]! + 1;
    }
  }
  return [...counts.values()];
}

/** If the peers can aggregate their own series, only their partial results have to be combined. */
function planFolded(planner: Planner, { name, grouping, inner }: AggregationNode) {
  const by = FOLDS.find((one) => one === name);
  if (by === undefined) return undefined;
  const fold = { by, ...grouping };
  const reduce = ofParts[by];
  if (inner.kind === 'selector')
    return { rows: planSelector(planner, inner, 'newest', fold), reduce };
  if (inner.kind !== 'call' || !isForPeers(inner)) return undefined;
  return { rows: planOverRange(planner, inner, fold), reduce };
}

export function planAggregation(planner: Planner, node: AggregationNode): Later<readonly Row[]> {
  const { evaluation, budget } = planner;
  const { name, grouping, parameter } = node;
  const folded = planFolded(planner, node);
  const inner = folded?.rows ?? planner.vector(node.inner);
  if (parameter?.kind === 'string') {
    return async () => {
      const rows = await inner();
      return countedValues(planner, rows, parameter.value, grouping);
    };
  }
  const numbers = parameter === undefined ? undefined : planner.scalar(parameter);
  return async () => {
    const given = await numbers?.();
    if (given !== undefined && isChoice(name)) requireNumbers(name, given);
    const groupLabels = ({ labels }: Row): Labels =>
      chosenLabels(labels, (label) => isOfGroup(label, grouping));
    const groups = [...(await groupedRows(budget, await inner(), groupLabels)).values()];
    if (isChoice(name)) {
      const chosen: Row[] = [];
      for (const rows of groups) chosen.push(...(await chosenRows(planner, node, rows, given!)));
      return chosen;
    }
    if (name === 'quantile' && groups.length > 0) {
      const invalid = given!.find((quantile) => !(quantile >= 0 && quantile <= 1));
      if (invalid !== undefined) {
        evaluation.warn(node.at, `a quantile must be between 0 and 1, got ${invalid}`);
      }
    }
    const reduce: (typeof reductions)[string] = folded?.reduce ?? reductions[name]!;
    const results: Row[] = [];
    for (const rows of groups) {
      await budget.spend(seriesWork(rows[0]!));
      const reduceAt = (values: Float64Array, step: number): number =>
        reduce(values, given?.[step] ?? NaN);
      results.push(await reduced(planner, groupLabels(rows[0]!), rows, reduceAt));
    }
    return results;
  };
}
