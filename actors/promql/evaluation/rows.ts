// An instant vector over all steps: series with one value for each step.

import { chosenLabels, isNameLabel, labelsKey, labelsText, type Labels } from '../labels.ts';
import { NO_VALUE, type Samples } from '../leaf.ts';
import { QueryError } from '../query-error.ts';
import { seriesWork, type QueryBudget } from '../query-budget.ts';

export interface Row {
  readonly labels: Labels;
  /** One value for each step; `NO_VALUE` for a step without a value. */
  readonly values: Float64Array;
  /**
   * The value is computed, so the metric name no longer applies. The name is dropped at the very end: until then `by
   * (__name__)` and `label_replace` can use it.
   */
  readonly nameless: boolean;
}

/** A range vector: series with all samples of the ranges of all steps. */
export interface RangeRow {
  readonly labels: Labels;
  readonly samples: Samples;
  readonly nameless: boolean;
}

export const emptyValues = (count: number): Float64Array => new Float64Array(count).fill(NO_VALUE);

export const withoutName = (labels: Labels): Labels =>
  chosenLabels(labels, (name) => !isNameLabel(name));

/** Maps each value of a row. Steps without a value stay empty. */
export function mapped(row: Row, work: (value: number, step: number) => number): Row {
  // A plain loop is three times as fast as `Float64Array.map`.
  const values = row.values.slice();
  for (let step = 0; step < values.length; step++) {
    const value = values[step]!;
    if (value !== NO_VALUE) values[step] = work(value, step);
  }
  return { labels: row.labels, values, nameless: true };
}

/** Merges a series into another series with the same labels. The two must never have a value at the same step. */
function join(into: Float64Array, row: Row): void {
  for (const [step, value] of row.values.entries()) {
    if (value === NO_VALUE) continue;
    if (into[step] !== NO_VALUE) {
      throw new QueryError(
        `the result would have two series ${labelsText(row.labels)}: query fewer metrics at once, or add labels`,
      );
    }
    into[step] = value;
  }
}

/** The rows by the key of the labels that `labelsOf` gives them, in their order. */
export async function groupedRows(
  budget: QueryBudget,
  rows: readonly Row[],
  labelsOf: (row: Row) => Labels,
): Promise<ReadonlyMap<string, readonly Row[]>> {
  const groups = new Map<string, Row[]>();
  await budget.each(rows, seriesWork, (row) => {
    const key = labelsKey(labelsOf(row));
    groups.getOrInsert(key, []).push(row);
  });
  return groups;
}

/** Merges rows that have equal labels. Throws a `QueryError` if two such rows have a value at the same step. */
export async function joined(budget: QueryBudget, rows: readonly Row[]): Promise<readonly Row[]> {
  const known = new Map<string, Row>();
  await budget.each(rows, seriesWork, (row) => {
    const key = labelsKey(row.labels) + (row.nameless ? '\u0002' : '');
    const before = known.get(key);
    if (before === undefined) {
      known.set(key, row);
      return;
    }
    budget.charge(row.values.length);
    const values = before.values.slice();
    join(values, row);
    known.set(key, { ...before, values });
  });
  return known.size === rows.length ? rows : [...known.values()];
}

/** Prepares rows for the result: drops metric names that no longer apply, and series without any value. */
export async function shownRows(
  budget: QueryBudget,
  rows: readonly Row[],
): Promise<readonly Row[]> {
  const work = (row: Row): number => seriesWork(row) + row.values.length;
  const shown = await budget.each(rows, work, (row) => {
    if (row.values.every((value) => value === NO_VALUE)) return [];
    return row.nameless ? [{ ...row, labels: withoutName(row.labels), nameless: false }] : [row];
  });
  return joined(budget, shown.flat());
}
