// The planner interface with which subexpressions plan each other. Each expression is evaluated for all steps at once.

import type { Expression } from '../syntax/expression.ts';
import type { Steps } from '../leaf.ts';
import type { Evaluation, Later } from './evaluation.ts';
import type { Row } from './rows.ts';
import type { QueryBudget } from '../query-budget.ts';

export interface Planner {
  readonly evaluation: Evaluation;
  readonly budget: QueryBudget;
  readonly steps: Steps;
  /** The number of evaluation steps. */
  readonly count: number;
  readonly scalar: (expression: Expression) => Later<Float64Array>;
  readonly vector: (expression: Expression) => Later<readonly Row[]>;
  /** Returns a planner for different steps, as subqueries need. */
  readonly at: (steps: Steps) => Planner;
}

/** The timestamp of a step, in milliseconds. */
export const timeOf = ({ startMs, stepMs }: Steps, step: number): number => startMs + step * stepMs;

/** Evaluates scalars one after the other. */
export async function allScalars(scalars: readonly Later<Float64Array>[]): Promise<Float64Array[]> {
  const results: Float64Array[] = [];
  for (const scalar of scalars) results.push(await scalar());
  return results;
}
