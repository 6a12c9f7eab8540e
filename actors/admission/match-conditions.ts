// `matchConditions`: the CEL conditions that a request must meet before a webhook or a policy applies.

import type { Compiled } from '../cel/expression.ts';
import { Budget } from '../cel/budget.ts';
import type { MatchCondition } from '../kinds/admissionregistration/admission-kinds.ts';
import { compileAdmission } from '../kinds/admissionregistration/admission-scope.ts';
import { CONDITIONS_COST_LIMIT, evaluateExpression } from './expression-run.ts';

export interface Condition {
  readonly text: string;
  readonly compiled: Compiled;
}

export const compileConditions = (
  conditions: readonly MatchCondition[] | undefined,
  hasParams: boolean,
): readonly Condition[] =>
  (conditions ?? []).map(({ expression }) => ({
    text: expression,
    compiled: compileAdmission(expression, { hasParams, hasAuthorizer: true }, ['bool']),
  }));

/** False if any condition is false, even if others fail to evaluate. Otherwise an error, if there is one. */
export function evaluateConditions(
  conditions: readonly Condition[],
  values: () => Readonly<Record<string, unknown>>,
): boolean | { readonly error: string } {
  if (conditions.length === 0) return true;
  const budget = new Budget(CONDITIONS_COST_LIMIT);
  const known = values();
  const errors: string[] = [];
  for (const { text, compiled } of conditions) {
    const outcome = evaluateExpression(compiled, text, known, budget);
    if (!outcome.ok) errors.push(outcome.error);
    else if (outcome.value === false) return false;
  }
  if (errors.length === 0) return true;
  return { error: errors.length === 1 ? errors[0]! : `[${errors.join(', ')}]` };
}
