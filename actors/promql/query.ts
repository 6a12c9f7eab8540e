// The entry point of the PromQL engine: evaluates a query on the samples of all peers.

import { Evaluation, type Later, type Notes } from './evaluation/evaluation.ts';
import { plannerOf } from './evaluation/plan.ts';
import type { Planner } from './evaluation/planner.ts';
import { isRange, planSamples } from './evaluation/ranges.ts';
import { shownRows, withoutName } from './evaluation/rows.ts';
import { sortedByLabels } from './evaluation/sorting.ts';
import type { Labels } from './labels.ts';
import { LOOKBACK_MS, type LeafSource, type Missing, type Samples, type Steps } from './leaf.ts';
import type { Matcher } from './matchers.ts';
import { QueryBudget } from './query-budget.ts';
import { QueryError } from './query-error.ts';
import { typeWords } from './syntax/expression.ts';
import { parseQuery } from './syntax/parser.ts';

export interface PromQuery {
  readonly text: string;
  /** One step (`stepMs` 0) for an instant query, several for a range query. */
  readonly steps: Steps;
  /** The user may read series that match all matchers of one of these lists. Default: all series. */
  readonly readable?: readonly (readonly Matcher[])[];
  /** The lookback delta: how long a series' last sample counts as its current value. */
  readonly lookbackMs?: number;
  /**
   * The query's budget, which still accounts for the result's memory after evaluation. Default: the usual limits, and
   * no pauses.
   */
  readonly budget?: QueryBudget;
  /** Who is charged for reading the series. */
  readonly user?: string;
}

export interface ResultRow {
  readonly labels: Labels;
  /** One value for each step; `NO_VALUE` for a step without a value. */
  readonly values: Float64Array;
}

export type ResultValue =
  | { readonly type: 'scalar'; readonly values: Float64Array }
  | { readonly type: 'string'; readonly value: string }
  | { readonly type: 'vector'; readonly rows: readonly ResultRow[] }
  /** Only for an instant query: a range vector, with all samples of the range. */
  | {
      readonly type: 'range';
      readonly rows: readonly { readonly labels: Labels; readonly samples: Samples }[];
    };

export interface QueryResult extends Notes {
  readonly value: ResultValue;
  readonly missing: Missing;
}

/** Rejects with a `QueryError` if the query is invalid or exceeds a limit. */
export async function evaluateQuery(
  source: Pick<LeafSource, 'answer'>,
  query: PromQuery,
): Promise<QueryResult> {
  const defaults = { readable: [[]], lookbackMs: LOOKBACK_MS, budget: new QueryBudget() };
  const evaluation = new Evaluation({ ...defaults, ...query });
  const { text, steps } = query;
  evaluation.requireSteps(steps);
  const planner = plannerOf(evaluation, steps);
  const value = planValue(text, planner);
  // Parsing may have compiled regular expressions, which the peers compile again.
  await evaluation.budget.spend(100 * text.length);
  const missing = await evaluation.answer(source, query.user);
  return { value: await value(), missing, ...evaluation.notes };
}

function planValue(text: string, planner: Planner): Later<ResultValue> {
  const node = parseQuery(text, planner.steps);
  const isInstant = planner.steps.stepMs === 0;
  if (!isInstant && (node.type === 'range' || node.type === 'string')) {
    throw new QueryError(
      `a range query needs an instant vector or a scalar, got ${typeWords[node.type]}`,
    );
  }
  if (node.kind === 'string') return async () => ({ type: 'string', value: node.value });
  if (node.type === 'scalar') {
    const values = planner.scalar(node);
    return async () => ({ type: 'scalar', values: await values() });
  }
  if (isRange(node)) {
    const rows = planSamples(planner, node);
    return async () => ({
      type: 'range',
      rows: (await rows())
        .filter(({ samples }) => samples.times.length > 0)
        .map(({ labels, samples, nameless }) => ({
          labels: nameless ? withoutName(labels) : labels,
          samples,
        })),
    });
  }
  const rows = planner.vector(node);
  return async () => {
    const shown = await shownRows(planner.budget, await rows());
    return {
      type: 'vector',
      rows: isInstant ? shown : await sortedByLabels(planner.budget, shown),
    };
  };
}
