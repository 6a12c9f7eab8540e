// CEL expressions: compiled once, with all errors reported then, and evaluated as often as needed.

import type { Budget } from './budget.ts';
import { check, isWanted, type Checked } from './checking/checker.ts';
import { literalProblems } from './checking/validation.ts';
import { worstCostOf, type WorstCost } from './cost/worst-cost.ts';
import { compileSteps } from './evaluation/compiler.ts';
import { grammarOf, namesOf, type Scope } from './scope.ts';
import { parse } from './syntax/parser.ts';
import { problemText } from './syntax/syntax-error.ts';
import { childrenOf, type Node } from './syntax/syntax-tree.ts';
import { typeText, type ValueType } from './value-type.ts';
import type { Value } from './values.ts';

export interface Expression {
  readonly type: ValueType;
  /** The variables that the expression uses. */
  readonly variables: ReadonlySet<string>;
  /** The worst-case cost, from the size limits in the types of the expression's variables. */
  readonly worstCost: WorstCost;
  /**
   * Variables are plain JSON, or values that other expressions gave. Throws an `ExpressionError` if the expression has
   * no value, or if the budget is spent.
   */
  readonly evaluate: (variables: Readonly<Record<string, unknown>>, budget: Budget) => Value;
}

export type Compiled =
  | { readonly ok: true; readonly expression: Expression }
  | { readonly ok: false; readonly problem: string };

function variablesOf({ root, nameOf }: Checked): ReadonlySet<string> {
  const found = new Set<string>();
  const open: Node[] = [root];
  for (let node = open.pop(); node !== undefined; node = open.pop()) {
    const name = nameOf(node);
    if (name?.kind === 'variable') found.add(name.name);
    if (name === undefined) open.push(...childrenOf(node));
  }
  return found;
}

function expressionOf(checked: Checked): Expression {
  const variables = variablesOf(checked);
  const step = compileSteps(checked, [...variables]);
  let worstCost: WorstCost | undefined;
  return {
    type: checked.type,
    variables,
    get worstCost() {
      return (worstCost ??= worstCostOf(checked));
    },
    evaluate: (given, budget) => step({ slots: [], variables: given, budget }),
  };
}

/** Compiles an expression, or returns the position and reason of each error. */
export function compileExpression(text: string, scope: Scope): Compiled {
  const root = parse(text, grammarOf(scope));
  if (!('kind' in root)) return { ok: false, problem: problemText(text, root) };
  const checked = check(root, namesOf(scope));
  const problems =
    checked.problems.length > 0
      ? checked.problems
      : literalProblems(checked, scope.mayMix === true);
  if (problems.length > 0) return { ok: false, problem: problemText(text, problems) };
  const { result } = scope;
  if (result !== undefined && !isWanted(checked.type, result)) {
    return { ok: false, problem: `must evaluate to ${typeText(result)}` };
  }
  return { ok: true, expression: expressionOf(checked) };
}
