// Range functions such as `rate(x[5m])`. Where possible the peers that store the samples evaluate them; otherwise the
// querying peer does.

import { labelValue, METRIC_NAME } from '../labels.ts';
import {
  NO_VALUE,
  type Fold,
  type LeafFunction,
  type RangeFunction,
  type Samples,
  type Steps,
} from '../leaf.ts';
import { stepsInTurn, valuesAtSteps, visitsPerStep } from '../leaf-answer.ts';
import { QueryError } from '../query-error.ts';
import { rangeFunctions } from '../range-functions.ts';
import type { CallNode, Expression, SelectorNode, SubqueryNode } from '../syntax/expression.ts';
import type { Later } from './evaluation.ts';
import { rowsOfLeaf, stepsOf } from './timestamps.ts';
import { allScalars, timeOf, type Planner } from './planner.ts';
import { joined, type RangeRow, type Row } from './rows.ts';

type RangeNode = SelectorNode | SubqueryNode;

export const isRange = (node: Expression): node is RangeNode => node.type === 'range';

/** A subquery's steps are aligned to multiples of its step size, so that repeated queries use the same ones. */
function innerSteps({ startMs, endMs }: Steps, { rangeMs, stepMs }: SubqueryNode): Steps {
  const before = Math.floor((startMs - rangeMs) / stepMs) * stepMs;
  return { startMs: before + stepMs, endMs, stepMs };
}

/** All samples in the ranges of all steps. */
export function planSamples(planner: Planner, node: RangeNode): Later<readonly RangeRow[]> {
  const steps = stepsOf(planner, node.moment);
  if (node.kind === 'selector') {
    const { matchers, rangeMs } = node;
    const result = planner.evaluation.ask(
      { matchers, apply: 'samples', rangeMs, numbers: [] },
      steps,
    );
    return async () =>
      (await result()).map(({ labels, times, values }) => ({
        labels,
        samples: { times: times!, values },
        nameless: false,
      }));
  }
  const asked = innerSteps(steps, node);
  if (asked.startMs > asked.endMs) return async () => [];
  const count = planner.evaluation.requireSteps(asked);
  const inner = planner.at(asked).vector(node.inner);
  const { budget } = planner;
  return async () =>
    budget.each(await joined(budget, await inner()), count, ({ labels, values, nameless }) => {
      budget.hold(2 * values.byteLength);
      const samples = { times: new Float64Array(count), values: new Float64Array(count) };
      let size = 0;
      for (let step = 0; step < count; step++) {
        if (values[step] === NO_VALUE) continue;
        samples.times[size] = timeOf(asked, step);
        samples.values[size++] = values[step]!;
      }
      return {
        labels,
        samples: {
          times: samples.times.subarray(0, size),
          values: samples.values.subarray(0, size),
        },
        nameless,
      };
    });
}

/** These functions keep the metric name, because their result is one of the metric's own samples. */
const isOwnValue = (name: string): boolean => /^(first|last)_over_time$/.test(name);

const isCounterName = (name: string): boolean => /_(total|sum|count|bucket)$/.test(name);

function checkNames(
  planner: Planner,
  node: CallNode,
  rows: readonly { labels: Row['labels'] }[],
): void {
  if (node.name !== 'rate' && node.name !== 'increase') return;
  for (const { labels } of rows) {
    const name = labelValue(labels, METRIC_NAME);
    if (name === '' || isCounterName(name)) continue;
    const sentence = `${name} might not be a counter: its name does not end in _total, _sum, _count or _bucket`;
    planner.evaluation.inform(node.arguments[0]!.at, sentence);
  }
}

function checkNumbers(planner: Planner, node: CallNode, numbers: readonly number[]): void {
  if (node.name === 'quantile_over_time' && !(numbers[0]! >= 0 && numbers[0]! <= 1)) {
    planner.evaluation.warn(node.at, `a quantile must be between 0 and 1, got ${numbers[0]}`);
  }
  if (node.name === 'integral' && ![undefined, 0, 1, 2].includes(numbers[0])) {
    const strategies = '0 for the left of two samples, 1 for the right, 2 for their average';
    planner.evaluation.warn(node.at, `integral takes ${strategies}; ${numbers[0]} counts as 2`);
  }
  if (node.name === 'double_exponential_smoothing' && !numbers.every((one) => one > 0 && one < 1)) {
    throw new QueryError('both factors of double_exponential_smoothing must be between 0 and 1');
  }
}

/** The seconds from the end of the range to the step's own time, which `predict_linear` must add. */
function aheadOf(planner: Planner, steps: Steps, step: number): number {
  const end = steps.stepMs === 0 ? steps.startMs : timeOf(steps, step);
  return (timeOf(planner.steps, step) - end) / 1000;
}

/** Estimates the total number of samples visited when each step reads all samples in its range. */
function visitsOf({ times }: Samples, rangeMs: number, count: number): number {
  const spanMs = Math.max(1, (times.at(-1) ?? 0) - (times[0] ?? 0));
  return count * Math.max(1, times.length * Math.min(1, rangeMs / spanMs));
}

function planHere(planner: Planner, node: CallNode, range: RangeNode): Later<readonly Row[]> {
  const { count, budget } = planner;
  const steps = stepsOf(planner, range.moment);
  const numbers = node.arguments.filter((one) => one !== range).map((one) => planner.scalar(one));
  const rows = planSamples(planner, range);
  const work = rangeFunctions[node.name as RangeFunction];
  return async () => {
    const given = await allScalars(numbers);
    await budget.spend(5 * count);
    const numbersAt = Array.from({ length: count }, (_, step) => {
      const list = given.map((values) => values[step]!);
      checkNumbers(planner, node, list);
      return node.name === 'predict_linear' ? [list[0]! + aheadOf(planner, steps, step)] : list;
    });
    const found = await rows();
    checkNames(planner, node, found);
    budget.hold(8 * count * found.length);
    const results: Row[] = [];
    for (const { labels, samples, nameless } of found) {
      const values = new Float64Array(count);
      const visits = visitsOf(samples, range.rangeMs, count);
      // Each step reads all samples in its range, which may be most of the series.
      const inTurn = stepsInTurn(
        visitsPerStep(node.name, steps, range.rangeMs, samples.times.length),
      );
      for (let first = 0; first < count; first += inTurn) {
        const size = Math.min(inTurn, count - first);
        const rest = budget.spend((visits * size) / count);
        if (rest !== undefined) await rest;
        const endOf = (step: number): number =>
          steps.stepMs === 0 ? steps.startMs : timeOf(steps, first + step);
        const some = valuesAtSteps(samples, size, endOf, range.rangeMs, (window, step) =>
          work(window, numbersAt[first + step]!),
        );
        values.set(some, first);
      }
      results.push({ labels, values, nameless: nameless || !isOwnValue(node.name) });
    }
    return results;
  };
}

function planThere(
  planner: Planner,
  node: CallNode,
  range: SelectorNode,
  numbers: readonly number[],
  fold: Fold | undefined,
) {
  const steps = stepsOf(planner, range.moment);
  const { matchers, rangeMs } = range;
  checkNumbers(planner, node, numbers);
  const result = planner.evaluation.ask(
    { matchers, apply: node.name as LeafFunction, rangeMs, numbers, fold },
    steps,
  );
  return async (): Promise<readonly Row[]> => {
    const found = await result();
    checkNames(planner, node, found);
    return rowsOfLeaf(planner, found, !isOwnValue(node.name));
  };
}

/**
 * Whether the peers can evaluate the call as a leaf query: its arguments are a selector and numbers that are the same
 * at each step.
 */
export function isForPeers({ name, arguments: given }: CallNode): boolean {
  const range = given.find(isRange);
  if (range?.kind !== 'selector' || !Object.hasOwn(rangeFunctions, name)) return false;
  if (name === 'predict_linear' && range.moment.fixed !== undefined) return false;
  return given.every((one) => one === range || one.kind === 'number');
}

/** Plans a range function. Pass `fold` only if `isForPeers` is true for the call. */
export function planOverRange(
  planner: Planner,
  node: CallNode,
  fold?: Fold,
): Later<readonly Row[]> {
  const range = node.arguments.find(isRange)!;
  if (range.kind !== 'selector' || !isForPeers(node)) return planHere(planner, node, range);
  const numbers = node.arguments.flatMap((one) => (one.kind === 'number' ? [one.value] : []));
  if (node.name !== 'predict_linear') return planThere(planner, node, range, numbers, fold);
  return planThere(planner, node, range, [numbers[0]! + range.moment.offsetMs / 1000], fold);
}
