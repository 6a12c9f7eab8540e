// The head: the newest samples of all series, in memory, with a column per series and a row per scrape cycle. Pure.
//
//                     12:00:00   12:00:30   12:01:00
//   up                    1          1          1
//   sent{to="a"}         17         18          -      missing in this cycle: it has ended, or its target is down
//   sent{to="b"}                     1          4      new in the second row

import { NO_VALUE } from '../../../promql/leaf.ts';
import type { Labels } from '../../../promql/labels.ts';
import { textBytes } from '../../../promql/query-budget.ts';
import { leadingName } from './series-text.ts';
import { createValueColumns, type ValueColumns } from './value-columns.ts';

/** The series of one target, and the target labels that are added to all of them. */
export interface SeriesTable {
  readonly key: string;
  readonly labels: Labels;
  /** True for this peer's own measurements, where a series' labels override the table's (as with `honor_labels`). */
  readonly isOwn: boolean;
  /** The numbers of the table's series in the head block. */
  readonly series: number[];
  /** The index in `series` of the series with this text. */
  readonly places: Map<string, number>;
  /** The total `weightOf` of the table's series, including series that have ended, plus the weight of a long key. */
  weight: number;
}

export interface SeriesHead {
  /** When each row was read, in milliseconds, rising. */
  readonly times: number[];
  readonly tables: SeriesTable[];
  readonly tableAt: Map<string, number>;
  /** Each series as its target exports it, such as `sent{to="a"}`. */
  readonly texts: string[];
  /** The total length of `texts`. */
  letters: number;
  readonly tableOf: number[];
  readonly firstRows: number[];
  readonly columns: ValueColumns;
}

/** The result of one scrape of a target. */
export interface Reading {
  readonly table: SeriesTable;
  /** A value for each series of the table in its order, then one for each that is new; `NO_VALUE` for none. */
  readonly values: Float64Array;
  readonly added: readonly string[];
}

/** A longer series counts as more than one. */
const CHARACTERS_PER_WEIGHT = 512;

export const createSeriesHead = (): SeriesHead => ({
  times: [],
  tables: [],
  tableAt: new Map(),
  texts: [],
  letters: 0,
  tableOf: [],
  firstRows: [],
  columns: createValueColumns(),
});

export function openTable(
  head: SeriesHead,
  key: string,
  labels: Labels,
  isOwn: boolean,
): SeriesTable {
  const at = head.tableAt.get(key);
  if (at !== undefined) return head.tables[at]!;
  const weight = Math.floor(key.length / CHARACTERS_PER_WEIGHT);
  const table: SeriesTable = { key, labels, isOwn, series: [], places: new Map(), weight };
  head.tableAt.set(key, head.tables.length);
  head.tables.push(table);
  return table;
}

/**
 * The extra weight of a series whose metric name does not come first: queries must parse all of its labels without a
 * pause.
 */
const NAME_LAST_FACTOR = 16;

/** How many series this series counts as in quotas. */
export const weightOf = (text: string): number =>
  Math.max(
    1,
    (textBytes(text) * (leadingName(text) === undefined ? NAME_LAST_FACTOR : 1)) /
      CHARACTERS_PER_WEIGHT,
  );

export function addSeries(head: SeriesHead, table: SeriesTable, text: string): void {
  table.places.set(text, table.series.length);
  table.series.push(head.columns.add());
  head.texts.push(text);
  head.letters += text.length;
  table.weight += weightOf(text);
  head.tableOf.push(head.tableAt.get(table.key)!);
  head.firstRows.push(head.times.length);
}

export interface LaidOut {
  /** A value for each series of the head. */
  readonly row: Float64Array;
  /** How many of this peer's own new series were dropped at the limit. */
  readonly refused: number;
}

/**
 * Builds a row from all scrapes, and adds the new series. This peer's own series are added while the head has fewer
 * than `ownLimit` series. The series of pods are limited beforehand, by `series-quota.ts`.
 */
export function layOut(head: SeriesHead, readings: readonly Reading[], ownLimit: number): LaidOut {
  let refused = 0;
  for (const { table, added } of readings) {
    for (const text of added) {
      const isFull =
        head.texts.length >= ownLimit || head.letters >= ownLimit * CHARACTERS_PER_WEIGHT;
      if (table.isOwn && isFull) refused++;
      else addSeries(head, table, text);
    }
  }
  const row = new Float64Array(head.texts.length).fill(NO_VALUE);
  for (const { table, values } of readings) {
    const { series } = table;
    for (let position = 0; position < series.length; position++)
      row[series[position]!] = values[position]!;
  }
  return { row, refused };
}

/** `atMs` must be later than the row before. */
export function appendRow({ times, columns }: SeriesHead, atMs: number, row: Float64Array): void {
  for (let series = 0; series < row.length; series++) columns.append(series, row[series]!);
  times.push(atMs);
}

/** An empty head for the series that have not ended. */
export function successorOf(head: SeriesHead): SeriesHead {
  const next = createSeriesHead();
  for (const { key, labels, isOwn, series } of head.tables) {
    const living = series.filter((one) => head.columns.last(one) !== NO_VALUE);
    if (living.length === 0) continue;
    const table = openTable(next, key, labels, isOwn);
    for (const one of living) addSeries(next, table, head.texts[one]!);
  }
  return next;
}
