// Aggregations that choose some series of a group and leave them as they are: `topk`, `bottomk`, `limitk`, `limit_ratio`.

import { labelsKey, type Labels } from '../labels.ts';
import { NO_VALUE } from '../leaf.ts';
import { seriesWork } from '../query-budget.ts';
import { QueryError } from '../query-error.ts';
import type { AggregationNode } from '../syntax/expression.ts';
import type { Planner } from './planner.ts';
import { emptyValues, type Row } from './rows.ts';

const choices = ['topk', 'bottomk', 'limitk', 'limit_ratio'];

export const isChoice = (name: string): boolean => choices.includes(name);

/** Orders by value at a step; NaN comes last in both directions. */
export const byValueAt =
  (step: number, direction: 1 | -1) =>
  (a: Row, b: Row): number => {
    const x = a.values[step]!;
    const y = b.values[step]!;
    if (Number.isNaN(x)) return Number.isNaN(y) ? 0 : 1;
    if (Number.isNaN(y)) return -1;
    return x === y ? 0 : x < y ? -direction : direction;
  };

/** To select more series than this, a full sort is faster than a partial one. */
const FEW = 100;

/** The first items in an order, without a full sort. On a tie, the earlier item wins. */
function firstOf(
  rows: readonly Row[],
  size: number,
  order: (a: Row, b: Row) => number,
): readonly Row[] {
  if (size > FEW) return rows.toSorted(order).slice(0, size);
  const first: Row[] = [];
  for (const row of rows) {
    if (first.length === size && order(row, first.at(-1)!) >= 0) continue;
    const position = first.findIndex((one) => order(row, one) < 0);
    first.splice(position === -1 ? first.length : position, 0, row);
    if (first.length > size) first.pop();
  }
  return first;
}

/** A hash of the labels between 0 and 1, independent of other series. */
function hashFractionOf(labels: Labels): number {
  let hash = 2_166_136_261;
  for (const character of labelsKey(labels)) {
    hash = Math.imul(hash ^ character.codePointAt(0)!, 16_777_619);
  }
  // Mix the bits: the last characters have affected only the low bits so far.
  hash = Math.imul(hash ^ (hash >>> 15), 2_246_822_519);
  return ((hash ^ (hash >>> 13)) >>> 0) / 2 ** 32;
}

/** Whether the hash lies in the interval from 0 to `ratio` or, for a negative ratio, in the complementary interval. */
const isInShare = (position: number, ratio: number): boolean =>
  ratio >= 0 ? position < ratio : position >= 1 + ratio;

function chosenAt(
  name: string,
  rows: readonly Row[],
  step: number,
  wanted: number,
  positions: ReadonlyMap<Row, number>,
): readonly Row[] {
  if (name === 'limit_ratio') return rows.filter((row) => isInShare(positions.get(row)!, wanted));
  if (!(wanted >= 1)) return [];
  const size = Math.floor(wanted);
  if (name === 'limitk') return rows.slice(0, size);
  return firstOf(rows, size, byValueAt(step, name === 'topk' ? -1 : 1));
}

export function requireNumbers(name: string, wanted: Float64Array): void {
  if (wanted.some(Number.isNaN)) {
    throw new QueryError(`${name} needs a number of series, not NaN`);
  }
}

/**
 * The rows of one group, keeping only the values that are selected at each step. Rows are sorted by their rank at the
 * last step.
 */
export async function chosenRows(
  { count, evaluation, budget }: Planner,
  { name, at }: AggregationNode,
  rows: readonly Row[],
  wanted: Float64Array,
): Promise<readonly Row[]> {
  const results = new Map<Row, Float64Array>();
  const hashed = name === 'limit_ratio' ? rows : [];
  const hashWork = (row: Row): number => 8 * seriesWork(row);
  const positions = new Map(
    await budget.each(hashed, hashWork, (row) => [row, hashFractionOf(row.labels)]),
  );
  for (let step = 0; step < count; step++) {
    // The more series are chosen, the more comparisons each one needs.
    const rest = budget.spend(rows.length * Math.min(8, 1 + Math.abs(wanted[step]!) / 10));
    if (rest !== undefined) await rest;
    const present = rows.filter(({ values }) => values[step] !== NO_VALUE);
    if (present.length === 0) continue;
    const number = wanted[step]!;
    if (name === 'limit_ratio' && Math.abs(number) > 1) {
      evaluation.warn(at, `a ratio must be between -1 and 1, got ${number}`);
    }
    for (const row of chosenAt(name, present, step, number, positions)) {
      const values = results.get(row) ?? emptyValues(count);
      values[step] = row.values[step]!;
      results.set(row, values);
    }
  }
  return [...results].map(([row, values]) => ({ ...row, values }));
}
