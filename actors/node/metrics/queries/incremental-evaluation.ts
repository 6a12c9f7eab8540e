// Evaluates a PromQL leaf a few steps at a time, since each step reads all samples in its range, which may be two
// weeks.

import { answerLeaf, stepsInTurn, visitsPerStep } from '../../../promql/leaf-answer.ts';
import { NO_VALUE, stepCount } from '../../../promql/leaf.ts';
import type { Leaf, LeafSeries, Steps, StoredSeries } from '../../../promql/leaf.ts';
import type { QueryBudget } from '../../../promql/query-budget.ts';

const PLAIN: readonly string[] = ['newest', 'newest_time', 'samples'];

/** Returns the same result as `answerLeaf`. */
export async function evaluateIncrementally(
  leaf: Leaf,
  steps: Steps,
  stored: readonly StoredSeries[],
  budget: QueryBudget,
): Promise<readonly LeafSeries[]> {
  if (PLAIN.includes(leaf.apply)) return answerLeaf(leaf, steps, stored);
  const { startMs, endMs, stepMs } = steps;
  const count = stepCount(steps);
  const results: LeafSeries[] = [];
  for (const { labels, samples } of stored) {
    const held = samples(startMs - leaf.rangeMs, endMs);
    const visits = visitsPerStep(leaf.apply, steps, leaf.rangeMs, held.times.length);
    const inTurn = stepsInTurn(visits);
    const values = new Float64Array(count).fill(NO_VALUE);
    for (let first = 0; first < count; first += inTurn) {
      const size = Math.min(inTurn, count - first);
      // Visiting a sample costs a quarter of a unit of work in the query's budget.
      const rest = budget.spend((size * visits + held.times.length) / 4);
      if (rest !== undefined) await rest;
      const fromMs = startMs + first * stepMs;
      const some = { startMs: fromMs, endMs: fromMs + (size - 1) * stepMs, stepMs };
      const [result] = answerLeaf(leaf, some, [{ labels, samples: () => held }]);
      if (result !== undefined) values.set(result.values, first);
    }
    if (values.some((value) => value !== NO_VALUE)) results.push({ labels, values });
  }
  return results;
}
