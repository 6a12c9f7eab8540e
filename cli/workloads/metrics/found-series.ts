// The result of a PromQL query, and its formatting as a table.

import { binaryBytesText } from '../../output/amounts.ts';
import type { QueryUnit } from './query-unit.ts';
import { trendLine } from './trend-line.ts';

type Sample = readonly [seconds: number, value: string];

export interface FoundSeries {
  readonly metric: Readonly<Record<string, string>>;
  /** The result of an instant query. */
  readonly value?: Sample;
  /** The result of a range query. */
  readonly values?: readonly Sample[];
}

/** The start and the step of a range query, in seconds. */
export interface Span {
  readonly start: number;
  readonly step: number;
  readonly steps: number;
}

/** Formats a number: bytes with a unit, other integers in full, and the rest with six significant digits. */
function shownNumber(text: string, unit: QueryUnit | undefined): string {
  const value = Number(text.replace('Inf', 'Infinity'));
  if (unit !== undefined && text !== '' && Number.isFinite(value)) {
    return `${binaryBytesText(value)}${unit === 'bytes' ? '' : '/s'}`;
  }
  return Number.isFinite(value) && !Number.isInteger(value)
    ? String(Number(value.toPrecision(6)))
    : text;
}

/**
 * The labels to show as columns: the labels that differ between the series, or all if `isWide`. The metric's name comes
 * first.
 */
function columnsOf(all: readonly FoundSeries[], isWide: boolean): readonly string[] {
  const names = new Set(all.flatMap(({ metric }) => Object.keys(metric)));
  const differs = (name: string): boolean =>
    new Set(all.map(({ metric }) => metric[name] ?? '')).size > 1;
  return [...names].filter((name) => isWide || all.length === 1 || differs(name)).sort();
}

function trendCells(
  values: readonly Sample[],
  { start, step, steps }: Span,
  unit: QueryUnit | undefined,
): readonly string[] {
  const line = Array.from({ length: steps }, (): number | undefined => undefined);
  for (const [seconds, value] of values) line[Math.round((seconds - start) / step)] = Number(value);
  const numbers = values.map(([, value]) => Number(value)).filter(Number.isFinite);
  const extreme = (best: (...of: number[]) => number): string =>
    numbers.length === 0 ? '' : shownNumber(String(best(...numbers)), unit);
  return [trendLine(line), extreme(Math.min), extreme(Math.max)];
}

/** A header and a row for each series. For a range query, each row has a sparkline. */
export function seriesRows(
  all: readonly FoundSeries[],
  isWide: boolean,
  span?: Span,
  unit?: QueryUnit,
): readonly (readonly string[])[] {
  const columns = columnsOf(all, isWide);
  const titles = columns.map((name) => (name === '__name__' ? 'METRIC' : name.toUpperCase()));
  const more = span === undefined ? [] : ['TREND', 'LEAST', 'MOST'];
  const rows = all.map(({ metric, value, values = [] }) => [
    ...columns.map((name) => metric[name] ?? ''),
    ...(span === undefined ? [] : trendCells(values, span, unit)),
    shownNumber((value ?? values.at(-1))?.[1] ?? '', unit),
  ]);
  return [[...titles, ...more, span === undefined ? 'VALUE' : 'LAST'], ...rows];
}
