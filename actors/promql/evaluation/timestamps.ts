// The evaluation times of a selector: those of the steps, shifted by `offset`, or the one that `@` names.

import type { LeafSeries, Steps } from '../leaf.ts';
import type { Moment } from '../syntax/expression.ts';
import type { Planner } from './planner.ts';
import type { Row } from './rows.ts';

/**
 * The steps at which a selector is evaluated: a single step if `@` fixes the time, otherwise as many as the planner
 * has.
 */
export function stepsOf({ steps, evaluation }: Planner, { offsetMs, fixed }: Moment): Steps {
  if (fixed === undefined) {
    return {
      startMs: steps.startMs - offsetMs,
      endMs: steps.endMs - offsetMs,
      stepMs: steps.stepMs,
    };
  }
  const { startMs, endMs } = evaluation.steps;
  const at = fixed === 'start' ? startMs : fixed === 'end' ? endMs : fixed;
  return { startMs: at - offsetMs, endMs: at - offsetMs, stepMs: 0 };
}

/** Converts the series of a leaf query to rows. A value whose time is fixed by `@` is repeated at all steps. */
export function rowsOfLeaf(
  { budget, count }: Planner,
  series: readonly LeafSeries[],
  nameless: boolean,
): Promise<readonly Row[]> {
  const isFixed = series.some(({ values }) => values.length !== count);
  if (isFixed) budget.hold(8 * count * series.length);
  return budget.each(series, isFixed ? count : 1, ({ labels, values }) => ({
    labels,
    values: isFixed ? new Float64Array(count).fill(values[0]!) : values,
    nameless,
  }));
}
