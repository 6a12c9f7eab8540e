// A part of the metrics store: the open head, or one file. A query reads each part that overlaps its time range.

import type { Disk, DiskFile } from '../../../../consensus/index.ts';
import type { SeriesFile } from './retention.ts';
import { COLUMN, END_BYTES, readEnd, readIndex, readSeries } from './sealed-file.ts';
import type { SealedIndex, SealedSeries, SealedTable } from './sealed-file.ts';
import type { SeriesHead } from './series-head.ts';
import { metricNameOf } from './series-text.ts';

export interface PartSeries extends Omit<SealedSeries, 'table'> {
  readonly table: SealedTable;
}

/** Some series of a part, and the times of its rows. */
export interface SeriesList {
  readonly times: Float64Array;
  readonly series: readonly PartSeries[];
}

export interface SeriesPart {
  readonly fromMs: number;
  readonly untilMs: number;
  readonly isDownsampled: boolean;
  /** The series of these metrics, list by list: all of a file at once could take tens of megabytes. */
  readonly find: (isAsked: (name: string) => boolean) => AsyncGenerator<SeriesList>;
  /** The compressed values of these series, in their order. */
  readonly load: (series: readonly PartSeries[]) => Promise<readonly Uint8Array[]>;
}

/** Columns at most this far apart are read together. */
const GAP_BYTES = 16 * 1024;
const READ_LIMIT_BYTES = 4 * 1024 * 1024;

export function headPart(head: SeriesHead): SeriesPart {
  return {
    fromMs: head.times[0] ?? Infinity,
    untilMs: head.times.at(-1) ?? -Infinity,
    isDownsampled: false,
    find: async function* (isAsked) {
      const series: PartSeries[] = [];
      head.texts.forEach((text, at) => {
        if (!isAsked(metricNameOf(text)) || head.firstRows[at]! >= head.times.length) return;
        const table = head.tables[head.tableOf[at]!]!;
        series.push({
          table,
          text,
          firstRow: head.firstRows[at]!,
          at,
          length: 0,
          kind: COLUMN.read,
        });
      });
      yield { times: Float64Array.from(head.times), series };
    },
    load: async (series) => series.map(({ at }) => head.columns.bytesOf(at)),
  };
}

/**
 * The store part for one file. If the file cannot be read, the error is reported and the rest of the file is skipped.
 */
export function filePart(
  disk: Disk,
  directory: string,
  file: SeriesFile,
  damaged: (file: SeriesFile, why: Error) => void,
): SeriesPart {
  const open = (): Promise<DiskFile> => disk.open(`${directory}/${file.name}`, 'read');
  return {
    fromMs: file.fromMs,
    untilMs: file.untilMs,
    isDownsampled: file.kind === 'outline',
    find: async function* (isAsked) {
      let handle: DiskFile | undefined;
      try {
        handle = await open();
        const { times, tables, names } = await indexOf(handle, file.bytes);
        for (const { at, length, sum } of names.filter(({ name }) => isAsked(name))) {
          const list = readSeries(await handle.read(at, length), sum);
          yield { times, series: list.map((one) => ({ ...one, table: tables[one.table]! })) };
        }
      } catch (error) {
        damaged(file, error as Error);
      } finally {
        await handle?.close().catch(() => undefined);
      }
    },
    load: async (series) => {
      const handle = await open();
      try {
        return await readColumns(handle, series);
      } finally {
        await handle.close();
      }
    },
  };
}

async function indexOf(handle: DiskFile, size: number): Promise<SealedIndex> {
  const { length, sum } = readEnd(await handle.read(Math.max(0, size - END_BYTES), END_BYTES));
  return readIndex(await handle.read(Math.max(0, size - END_BYTES - length), length), sum);
}

/** Nearby columns are read together, since an extra read costs more than the bytes between them. */
async function readColumns(
  handle: DiskFile,
  series: readonly PartSeries[],
): Promise<readonly Uint8Array[]> {
  const columns: Uint8Array[] = [];
  const order = series.map((_, position) => position).sort((a, b) => series[a]!.at - series[b]!.at);
  for (let first = 0; first < order.length;) {
    const from = series[order[first]!]!.at;
    let end = from;
    let next = first;
    for (; next < order.length; next++) {
      const { at, length } = series[order[next]!]!;
      const isFar = at > end + GAP_BYTES || at + length - from > READ_LIMIT_BYTES;
      if (isFar && next > first) break;
      end = Math.max(end, at + length);
    }
    const bytes = await handle.read(from, end - from);
    for (const position of order.slice(first, next)) {
      const { at, length } = series[position]!;
      columns[position] = bytes.subarray(at - from, at - from + length);
    }
    first = next;
  }
  return columns;
}
