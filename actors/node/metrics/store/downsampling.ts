// Downsampling of this peer's own series: the mean, minimum and maximum of each ten minutes, retained for a year.

import { NO_VALUE } from '../../../promql/leaf.ts';
import { labelsKey } from '../../../promql/labels.ts';
import { COLUMN, sealedFile, type SealedColumn, type SealedTable } from './sealed-file.ts';
import type { PartSeries, SeriesPart } from './series-part.ts';
import { metricNameOf } from './series-text.ts';
import { createValueColumns, readValues } from './value-columns.ts';

export const DOWNSAMPLE_STEP_MS = 600_000;
/** How many series are read at once. */
const BATCH = 200;
const KINDS = [COLUMN.mean, COLUMN.least, COLUMN.most] as const;

interface DownsampledSeries {
  readonly table: number;
  readonly text: string;
  readonly firstRow: number;
  /** The column of the mean; minimum and maximum follow it. */
  readonly column: number;
}

/** Where each ten minutes of rows end. */
export function endsOfSteps(times: Float64Array): readonly number[] {
  const ends: number[] = [];
  let beginMs = times[0] ?? 0;
  times.forEach((atMs, row) => {
    if (atMs - beginMs < DOWNSAMPLE_STEP_MS) return;
    ends.push(row);
    beginMs = atMs;
  });
  return times.length === 0 ? ends : [...ends, times.length];
}

type Summary = readonly [mean: number, least: number, most: number];

export function summaryOf(values: Float64Array): Summary {
  let sum = 0;
  let count = 0;
  let least = Infinity;
  let most = -Infinity;
  for (const value of values) {
    if (value === NO_VALUE || Number.isNaN(value)) continue;
    sum += value;
    count++;
    if (value < least) least = value;
    if (value > most) most = value;
  }
  // The mean is rounded, since its extra digits are meaningless and would take space.
  return count === 0 ? [NO_VALUE, NO_VALUE, NO_VALUE] : [Math.fround(sum / count), least, most];
}

/** `parts` must be in the order of time. Undefined if there is nothing in them. */
export async function downsample(
  parts: readonly SeriesPart[],
): Promise<{ readonly times: Float64Array; readonly parts: Iterable<Uint8Array> } | undefined> {
  const columns = createValueColumns();
  const tables: SealedTable[] = [];
  const tableAt = new Map<string, number>();
  const known = new Map<string, DownsampledSeries>();
  const rows: number[] = [];

  const outlined = ({ table, text }: PartSeries): DownsampledSeries => {
    const tableKey = labelsKey(table.labels);
    const key = `${tableKey}\n${text}`;
    return known.getOrInsertComputed(key, () => {
      const at = tableAt.getOrInsertComputed(tableKey, () => tables.push(table) - 1);
      const [column] = KINDS.map(() => columns.add());
      return { table: at, text, firstRow: rows.length, column: column! };
    });
  };
  const append = ({ column }: DownsampledSeries, summary: Summary): void =>
    summary.forEach((value, at) => columns.append(column + at, value));

  for (const part of parts) {
    let times: Float64Array = new Float64Array(0);
    const own: PartSeries[] = [];
    for await (const list of part.find(() => true)) {
      times = list.times;
      for (const one of list.series) if (one.table.isOwn) own.push(one);
    }
    const ends = endsOfSteps(times);
    const seen = new Set<DownsampledSeries>();
    for (let first = 0; first < own.length; first += BATCH) {
      const batch = own.slice(first, first + BATCH);
      const packed = await part.load(batch);
      batch.forEach((one, at) => {
        const target = outlined(one);
        if (seen.has(target)) return;
        seen.add(target);
        const values = new Float64Array(times.length).fill(NO_VALUE);
        values.set(readValues(packed[at]!, times.length - one.firstRow), one.firstRow);
        ends.forEach((end, step) =>
          append(target, summaryOf(values.subarray(ends[step - 1] ?? 0, end))),
        );
      });
    }
    for (const one of known.values()) {
      if (!seen.has(one)) ends.forEach(() => append(one, [NO_VALUE, NO_VALUE, NO_VALUE]));
    }
    rows.push(...ends.map((end) => times[end - 1]!));
  }
  if (known.size === 0) return undefined;

  const byName = new Map<string, SealedColumn[]>();
  for (const { column, ...one } of known.values()) {
    const name = metricNameOf(one.text);
    const of = KINDS.map((kind, at) => ({
      ...one,
      kind,
      bytes: () => columns.bytesOf(column + at),
    }));
    byName.set(name, [...(byName.get(name) ?? []), ...of]);
  }
  const times = Float64Array.from(rows);
  return { times, parts: sealedFile(times, tables, byName) };
}
