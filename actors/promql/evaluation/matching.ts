// Vector matching: binary operators between two instant vectors, and the labels of their results.

import {
  chosenLabels,
  isNameLabel,
  labelsKey,
  labelsText,
  labelValue,
  withLabel,
  type Labels,
} from '../labels.ts';
import { NO_VALUE } from '../leaf.ts';
import { labelBytes, labelWork, seriesWork } from '../query-budget.ts';
import { QueryError } from '../query-error.ts';
import { isComparison } from '../syntax/construction.ts';
import type { Matching, OperationNode } from '../syntax/expression.ts';
import { workOf } from './arithmetic.ts';
import type { Planner } from './planner.ts';
import { emptyValues, groupedRows, joined, type Row } from './rows.ts';

/** The labels on which series of the two operands are matched. */
const sharedLabels = (labels: Labels, { on, labels: named }: Matching): Labels =>
  chosenLabels(labels, (name) => named.includes(name) === on && (on || !isNameLabel(name)));

const matchingGroups = (
  { budget }: Planner,
  rows: readonly Row[],
  matching: Matching,
): Promise<ReadonlyMap<string, readonly Row[]>> =>
  groupedRows(budget, rows, ({ labels }) => sharedLabels(labels, matching));

const isThere = ({ values }: Row, step: number): boolean => values[step] !== NO_VALUE;

/** Marks the steps at which at least one series has a value. */
export async function stepsWithValues(
  { budget, count }: Planner,
  rows: readonly Row[],
): Promise<Uint8Array> {
  const found = new Uint8Array(count);
  await budget.each(rows, count / 4, ({ values }) => {
    for (let step = 0; step < count; step++) if (values[step] !== NO_VALUE) found[step] = 1;
  });
  return found;
}

/** Refuses two series on the "one" side that have values for the same group at the same step. */
async function requireSingle(
  { budget }: Planner,
  rows: readonly Row[],
  wanted: Uint8Array,
  { on, labels }: Matching,
): Promise<void> {
  for (const step of wanted.keys()) {
    if (wanted[step] === 0) continue;
    const rest = budget.spend(rows.length);
    if (rest !== undefined) await rest;
    const found = rows.filter((row) => isThere(row, step));
    if (found.length < 2) continue;
    const names = found.slice(0, 2).map((row) => labelsText(row.labels));
    const clause = on ? `on(${labels.join(', ')})` : `ignoring(${labels.join(', ')})`;
    throw new QueryError(
      `${names.join(' and ')} both match by ${clause}: add labels that distinguish them, or aggregate them first`,
    );
  }
}

/** The labels of the result of two series. */
function resultLabels(many: Labels, one: Labels, { operator, matching }: OperationNode): Labels {
  const keepsName = isComparison(operator);
  const { on, labels, include } = matching;
  const kept = chosenLabels(many, (name) => {
    if (isNameLabel(name) && !keepsName) return false;
    return matching.many !== undefined || labels.includes(name) === on;
  });
  return include.reduce((all, name) => withLabel(all, name, labelValue(one, name)), kept);
}

/** The operands, normalised: in a many-to-one match, the "one" side is on the right. */
interface Sides {
  readonly many: readonly Row[];
  readonly one: readonly Row[];
  readonly fillMany: number | undefined;
  readonly fillOne: number | undefined;
  readonly work: (many: number, one: number) => number;
}

function sidesOf(node: OperationNode, left: readonly Row[], right: readonly Row[]): Sides {
  const { operator, returnsBool, matching } = node;
  const { fillLeft, fillRight } = matching;
  const work = workOf(operator, returnsBool, NO_VALUE);
  return matching.many === 'right'
    ? { many: right, one: left, fillMany: fillRight, fillOne: fillLeft, work: (a, b) => work(b, a) }
    : { many: left, one: right, fillMany: fillLeft, fillOne: fillRight, work };
}

/** A placeholder series with the fill value, for an operand that has no matching series. */
const filler = (labels: Labels, matching: Matching, value: number, count: number): Row => ({
  labels: sharedLabels(labels, matching),
  values: new Float64Array(count).fill(value),
  nameless: false,
});

/** The results of one group: each series of the "many" side, paired with the series of the "one" side at that step. */
async function groupResults(
  planner: Planner,
  node: OperationNode,
  { fillMany, fillOne, work }: Sides,
  many: readonly Row[],
  one: readonly Row[],
): Promise<Row[]> {
  const { budget, count } = planner;
  const { matching, returnsBool } = node;
  const results: Row[] = [];
  const pairWork = 10 + count;
  const pair = (a: Row, b: Row, isWanted: (step: number) => boolean): void => {
    const values = emptyValues(count);
    let isEmpty = true;
    for (let step = 0; step < count; step++) {
      if (!isThere(a, step) || !isThere(b, step) || !isWanted(step)) continue;
      values[step] = work(a.values[step]!, b.values[step]!);
      isEmpty &&= values[step] === NO_VALUE;
    }
    if (isEmpty) return;
    const labels = resultLabels(a.labels, b.labels, node);
    budget.charge(
      labelWork(labels) + (matching.include.length * (a.labels.length + b.labels.length)) / 2,
    );
    budget.hold(labelBytes(labels) + values.byteLength);
    results.push({ labels, values, nameless: returnsBool || a.nameless });
  };
  for (const a of many) {
    for (const b of one) {
      const rest = budget.spend(pairWork);
      if (rest !== undefined) await rest;
      pair(a, b, () => true);
    }
  }
  const fillWork = (row: Row): number => pairWork + seriesWork(row);
  if (fillOne !== undefined) {
    const known = await stepsWithValues(planner, one);
    await budget.each(many, fillWork, (a) =>
      pair(a, filler(a.labels, matching, fillOne, count), (step) => known[step] === 0),
    );
  }
  if (fillMany !== undefined) {
    const known = await stepsWithValues(planner, many);
    await budget.each(one, fillWork, (b) =>
      pair(filler(b.labels, matching, fillMany, count), b, (step) => known[step] === 0),
    );
  }
  return results;
}

export async function matchedOperation(
  planner: Planner,
  node: OperationNode,
  left: readonly Row[],
  right: readonly Row[],
): Promise<readonly Row[]> {
  const { matching } = node;
  const sides = sidesOf(node, left, right);
  const many = await matchingGroups(planner, sides.many, matching);
  const one = await matchingGroups(planner, sides.one, matching);
  const anyMany = await stepsWithValues(planner, sides.many);
  const results: Row[] = [];
  for (const key of new Set([...many.keys(), ...one.keys()])) {
    const manyHere = many.get(key) ?? [];
    const oneHere = one.get(key) ?? [];
    await planner.budget.spend(50);
    if (oneHere.length > 1) await requireSingle(planner, oneHere, anyMany, matching);
    if (matching.many === undefined && manyHere.length > 1 && oneHere.length > 0) {
      await requireSingle(planner, manyHere, await stepsWithValues(planner, oneHere), matching);
    }
    for (const row of await groupResults(planner, node, sides, manyHere, oneHere))
      results.push(row);
  }
  return joined(planner.budget, results);
}

/**
 * The set operators `and`, `or` and `unless`: keep or drop each series depending on whether the other operand has a
 * matching series.
 */
export async function setOperation(
  planner: Planner,
  { operator, matching }: OperationNode,
  left: readonly Row[],
  right: readonly Row[],
): Promise<readonly Row[]> {
  const { budget, count } = planner;
  const masked = async (
    rows: readonly Row[],
    others: readonly Row[],
    wanted: 0 | 1,
  ): Promise<readonly Row[]> => {
    const known = new Map<string, Uint8Array>();
    for (const [key, group] of await matchingGroups(planner, others, matching)) {
      known.set(key, await stepsWithValues(planner, group));
    }
    const none = new Uint8Array(count);
    const work = (row: Row): number => count + seriesWork(row);
    return budget.each(rows, work, (row) => {
      const there = known.get(labelsKey(sharedLabels(row.labels, matching))) ?? none;
      const values = row.values.slice();
      for (let step = 0; step < count; step++) if (there[step] !== wanted) values[step] = NO_VALUE;
      return { ...row, values };
    });
  };
  if (operator === 'and') return masked(left, right, 1);
  if (operator === 'unless') return masked(left, right, 0);
  return joined(budget, [...left, ...(await masked(right, left, 0))]);
}
