// The PromQL planner: first plans the whole syntax tree and sends its leaves to the peers, then computes the result.

import { stepCount, NO_VALUE, type Steps } from '../leaf.ts';
import type { CallNode, Expression, OperationNode } from '../syntax/expression.ts';
import { isComparison, isSetOperator } from '../syntax/construction.ts';
import { planAggregation } from './aggregations.ts';
import { workOf } from './arithmetic.ts';
import { planCall, planSelector } from './calls.ts';
import type { Evaluation, Later } from './evaluation.ts';
import { matchedOperation, setOperation } from './matching.ts';
import { timeOf, type Planner } from './planner.ts';
import { mapped, type Row } from './rows.ts';

/** Implements `scalar()`: the value of the only series at each step, or NaN if there is no value or more than one. */
async function onlyValues({ budget, count }: Planner, rows: readonly Row[]): Promise<Float64Array> {
  const only = new Float64Array(count).fill(NaN);
  const isTaken = new Uint8Array(count);
  await budget.each(rows, count, ({ values }) => {
    for (let step = 0; step < count; step++) {
      if (values[step] === NO_VALUE) continue;
      only[step] = isTaken[step] === 0 ? values[step]! : NaN;
      isTaken[step] = 1;
    }
  });
  return only;
}

function planNumberCall(
  planner: Planner,
  { name, arguments: given }: CallNode,
): Later<Float64Array> {
  const { steps, count, evaluation } = planner;
  if (name === 'scalar') {
    const rows = planner.vector(given[0]!);
    return async () => onlyValues(planner, await rows());
  }
  if (name === 'max_of' || name === 'min_of') {
    const [a, b] = given.map((one) => planner.scalar(one));
    const best = name === 'max_of' ? Math.max : Math.min;
    return async () => {
      const first = await a!();
      const second = await b!();
      return first.map((value, step) => best(value, second[step]!));
    };
  }
  const asked = evaluation.steps;
  const constants: Readonly<Record<string, number>> = {
    pi: Math.PI,
    start: asked.startMs / 1000,
    end: asked.endMs / 1000,
    range: (asked.endMs - asked.startMs) / 1000,
    step: asked.stepMs / 1000,
  };
  return async () =>
    Float64Array.from(
      { length: count },
      (_, step) => constants[name] ?? timeOf(steps, step) / 1000,
    );
}

/** Plans a binary operator between an instant vector and a scalar. */
function planMixed(planner: Planner, node: OperationNode): Later<readonly Row[]> {
  const { operator, returnsBool, left, right } = node;
  const isLeft = left.type === 'vector';
  const rows = planner.vector(isLeft ? left : right);
  const numbers = planner.scalar(isLeft ? right : left);
  const work = workOf(operator, returnsBool, NO_VALUE, isLeft ? 'left' : 'right');
  const keepsName = isComparison(operator) && !returnsBool;
  return async () => {
    const found = await rows();
    const given = await numbers();
    return planner.budget.each(found, planner.count, (row) => {
      const result = mapped(row, (value, step) =>
        isLeft ? work(value, given[step]!) : work(given[step]!, value),
      );
      return keepsName ? { ...result, nameless: row.nameless } : result;
    });
  };
}

function planOperation(planner: Planner, node: OperationNode): Later<readonly Row[]> {
  if (node.left.type !== node.right.type) return planMixed(planner, node);
  const left = planner.vector(node.left);
  const right = planner.vector(node.right);
  const work = isSetOperator(node.operator) ? setOperation : matchedOperation;
  return async () => work(planner, node, await left(), await right());
}

function planScalar(planner: Planner, node: Expression): Later<Float64Array> {
  if (node.kind === 'number') return async () => new Float64Array(planner.count).fill(node.value);
  if (node.kind === 'call') return planNumberCall(planner, node);
  if (node.kind !== 'negation') return planNumbers(planner, node);
  const values = planner.scalar(node.inner);
  return async () => (await values()).map((value) => -value);
}

function planVector(planner: Planner, node: Expression): Later<readonly Row[]> {
  if (node.kind === 'selector') return planSelector(planner, node);
  if (node.kind === 'call') return planCall(planner, node);
  if (node.kind === 'aggregation') return planAggregation(planner, node);
  if (node.kind === 'operation') return planOperation(planner, node);
  if (node.kind !== 'negation') throw new Error(`${node.kind} is not an instant vector`);
  const rows = planner.vector(node.inner);
  return async () =>
    planner.budget.each(await rows(), planner.count, (row) => mapped(row, (value) => -value));
}

/** Expressions must be evaluated one after the other: the memory of each is released when its parent is done. */
export function plannerOf(evaluation: Evaluation, steps: Steps): Planner {
  const { budget } = evaluation;
  const count = stepCount(steps);
  const planner: Planner = {
    evaluation,
    budget,
    steps,
    count,
    at: (others) => plannerOf(evaluation, others),
    scalar: (node) => {
      const evaluate = planScalar(planner, node);
      return async () => {
        const before = budget.heldBytes;
        const values = await evaluate();
        budget.holdOnly(before + values.byteLength);
        await budget.spend(2 * count);
        return values;
      };
    },
    vector: (node) => {
      const evaluate = planVector(planner, node);
      return () => evaluation.retaining(evaluate);
    },
  };
  return planner;
}

/** Plans a binary operator between two scalars. */
function planNumbers(planner: Planner, node: Expression): Later<Float64Array> {
  if (node.kind !== 'operation') throw new Error(`${node.kind} is not a scalar`);
  const left = planner.scalar(node.left);
  const right = planner.scalar(node.right);
  const work = workOf(node.operator, true, NO_VALUE);
  return async () => {
    const a = await left();
    const b = await right();
    return a.map((value, step) => work(value, b[step]!));
  };
}
