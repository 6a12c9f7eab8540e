// PromQL functions that return an instant vector.

import { isNameLabel, labelsOf, type Labels } from '../labels.ts';
import { NO_VALUE, type Fold } from '../leaf.ts';
import type { CallNode, Expression } from '../syntax/expression.ts';
import { boundFunctions, valueFunctionOf } from './elementwise.ts';
import type { Later } from './evaluation.ts';
import { planHistogram } from './histograms.ts';
import { planLabelFunction } from './label-functions.ts';
import { stepsWithValues } from './matching.ts';
import { rowsOfLeaf, stepsOf } from './timestamps.ts';
import { planOrdering } from './ordering.ts';
import { allScalars, timeOf, type Planner } from './planner.ts';
import { isRange, planOverRange } from './ranges.ts';
import { mapped, type Row } from './rows.ts';

/** The labels of the result of `absent`: those of the selector's equality matchers. */
function absentLabels(node: Expression): Labels {
  if (node.kind !== 'selector') return [];
  const named = node.matchers.filter(({ label }) => !isNameLabel(label));
  return labelsOf(
    named
      .filter(
        ({ label, operator }) =>
          operator === '=' && named.filter((other) => other.label === label).length === 1,
      )
      .map(({ label, value }) => [label, value] as const),
  );
}

function planAbsent(planner: Planner, node: CallNode): Later<readonly Row[]> {
  const asked = node.arguments[0]!;
  const rows = isRange(asked)
    ? planOverRange(planner, { ...node, name: 'present_over_time' })
    : planner.vector(asked);
  const labels = absentLabels(asked);
  return async () => {
    const known = await stepsWithValues(planner, await rows());
    return [
      { labels, values: Float64Array.from(known, (is) => (is ? NO_VALUE : 1)), nameless: false },
    ];
  };
}

function planTimestamp(planner: Planner, node: CallNode): Later<readonly Row[]> {
  const asked = node.arguments[0]!;
  if (asked.kind !== 'selector') {
    const rows = planner.vector(asked);
    const timeAt = (_: number, step: number): number => timeOf(planner.steps, step) / 1000;
    return async () =>
      planner.budget.each(await rows(), planner.count, (row) => mapped(row, timeAt));
  }
  return planSelector(planner, asked, 'newest_time');
}

/** The newest value of each series, or its timestamp. */
export function planSelector(
  planner: Planner,
  { matchers, moment }: Expression & { kind: 'selector' },
  apply: 'newest' | 'newest_time' = 'newest',
  fold?: Fold,
): Later<readonly Row[]> {
  const { evaluation } = planner;
  const steps = stepsOf(planner, moment);
  const leaf = { matchers, apply, rangeMs: evaluation.lookbackMs, numbers: [], fold };
  const result = evaluation.ask(leaf, steps);
  return async () => rowsOfLeaf(planner, await result(), apply === 'newest_time');
}

/** Functions of the value, and perhaps of numbers that all series share. */
function planElementwise(planner: Planner, node: CallNode): Later<readonly Row[]> {
  const { budget, count, steps } = planner;
  const [asked, ...others] = node.arguments;
  const plain = valueFunctionOf(node.name);
  if (asked === undefined) {
    // Date functions without an argument use the time of each step.
    const dateAt = (_: unknown, step: number): number => plain!(timeOf(steps, step) / 1000);
    return async () => {
      await budget.spend(10 * count);
      return [
        { labels: [], values: Float64Array.from({ length: count }, dateAt), nameless: false },
      ];
    };
  }
  const rows = planner.vector(asked);
  const numbers = others.map((one) => planner.scalar(one));
  const bound = boundFunctions[node.name]!;
  return async () => {
    const found = await rows();
    if (plain !== undefined) return budget.each(found, count, (row) => mapped(row, plain));
    const given = await allScalars(numbers);
    const isPossible = (step: number): boolean =>
      node.name !== 'clamp' || !(given[1]![step]! < given[0]![step]!);
    return budget.each(found, count, (row) =>
      mapped(row, (value, step) =>
        isPossible(step)
          ? bound(
              value,
              given.map((values) => values[step]!),
            )
          : NO_VALUE,
      ),
    );
  };
}

export function planCall(planner: Planner, node: CallNode): Later<readonly Row[]> {
  const { name } = node;
  if (name.startsWith('absent')) return planAbsent(planner, node);
  if (node.arguments.some(isRange)) return planOverRange(planner, node);
  if (name === 'timestamp') return planTimestamp(planner, node);
  if (name.startsWith('histogram_')) return planHistogram(planner, node);
  if (name.startsWith('label_')) return planLabelFunction(planner, node);
  if (name.startsWith('sort')) return planOrdering(planner, node);
  if (name === 'vector') {
    const values = planner.scalar(node.arguments[0]!);
    return async () => [{ labels: [], values: await values(), nameless: false }];
  }
  return planElementwise(planner, node);
}
