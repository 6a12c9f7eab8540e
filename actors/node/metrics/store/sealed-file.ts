// The format of an immutable (sealed) file of series. Pure: bytes in, bytes out.
//
//   columns, by name of the metric    as `value-columns.ts` packs them
//   for each name its series          [table, text, first row, begin, length, what the values are]
//   index                             when each row was, tables, names and where their series are
//   end                               length and checksum of the index, level, mark
//
// A query for one metric reads the index, the list of its series, and their columns.

import { crc32c } from '../../../../consensus/index.ts';
import { bufferOf, pack, SkeinError, unpack } from '../../../../runtime/index.ts';
import type { Labels } from '../../../promql/labels.ts';

const LEVEL = 1;
const MARK = 0x736b6e73;
export const END_BYTES = 16;
/** The limit on decoded values: the maximum number of series of one peer, with four values each. */
const VALUES_LIMIT = 4 * 1024 * 1024;

/** A metric with more series has several lists, because each is encoded and decoded without a pause. */
const LIST_LIMIT = 2_000;

/** What a column holds: raw samples, or one aggregate of downsampled ones. */
export const COLUMN = { read: 0, mean: 1, least: 2, most: 3 } as const;
export type ColumnKind = (typeof COLUMN)[keyof typeof COLUMN];

export interface SealedTable {
  readonly labels: Labels;
  readonly isOwn: boolean;
}

export interface SealedColumn {
  /** The index of the column's table in the list of tables. */
  readonly table: number;
  readonly text: string;
  readonly firstRow: number;
  readonly kind: ColumnKind;
  readonly bytes: () => Uint8Array;
}

/** Both types are trusted, since they are parsed only after their checksum has been verified. */
interface WrittenIndex {
  readonly times: Uint8Array;
  readonly tables: readonly (readonly [Labels, boolean])[];
  /** Name, begin, length and checksum of the list. */
  readonly names: readonly (readonly [string, number, number, number])[];
}
type WrittenSeries = readonly [number, string, number, number, number, ColumnKind];

export interface SealedIndex {
  readonly times: Float64Array;
  readonly tables: readonly SealedTable[];
  readonly names: readonly SealedName[];
}

/** Where the series of a metric are listed. */
export interface SealedName {
  readonly name: string;
  readonly at: number;
  readonly length: number;
  readonly sum: number;
}

export interface SealedSeries extends Omit<SealedColumn, 'bytes'> {
  readonly at: number;
  readonly length: number;
}

const sumOf = (bytes: Uint8Array): number => crc32c(bytes) >>> 0;

const asBytes = ({ buffer, byteOffset, byteLength }: Float64Array): Uint8Array =>
  new Uint8Array(buffer, byteOffset, byteLength);

/** Yields the parts of a file in order. `columns` are read lazily. */
export function* sealedFile(
  times: Float64Array,
  tables: readonly SealedTable[],
  byName: Iterable<readonly [string, Iterable<SealedColumn>]>,
): Generator<Uint8Array> {
  const lists: (readonly [string, Uint8Array])[] = [];
  let at = 0;
  for (const [name, columns] of byName) {
    const series: WrittenSeries[] = [];
    for (const { table, text, firstRow, kind, bytes: read } of columns) {
      const column = read();
      series.push([table, text, firstRow, at, column.length, kind]);
      at += column.length;
      yield column;
      if (series.length === LIST_LIMIT) lists.push([name, pack(series.splice(0))]);
    }
    if (series.length > 0) lists.push([name, pack(series)]);
  }
  const names: WrittenIndex['names'][number][] = [];
  for (const [name, list] of lists) {
    names.push([name, at, list.length, sumOf(list)]);
    at += list.length;
    yield list;
  }
  const written: WrittenIndex = {
    times: asBytes(times),
    tables: tables.map(({ labels, isOwn }) => [labels, isOwn]),
    names,
  };
  const index = pack(written);
  yield index;
  const end = Buffer.alloc(END_BYTES);
  end.writeUInt32LE(index.length, 0);
  end.writeUInt32LE(sumOf(index), 4);
  end.writeUInt32LE(LEVEL, 8);
  end.writeUInt32LE(MARK, 12);
  yield end;
}

const damaged = (why: string): SkeinError =>
  new SkeinError('corrupt', `this metrics file is damaged: ${why}`);

/** The length and checksum of the index, from the file's trailer. Throws `corrupt` for a truncated file. */
export function readEnd(bytes: Uint8Array): { readonly length: number; readonly sum: number } {
  const end = bufferOf(bytes);
  if (end.length !== END_BYTES || end.readUInt32LE(12) !== MARK) throw damaged('it is truncated');
  const level = end.readUInt32LE(8);
  if (level !== LEVEL) throw damaged(`format level ${level} belongs to another release`);
  return { length: end.readUInt32LE(0), sum: end.readUInt32LE(4) };
}

function checked(bytes: Uint8Array, sum: number): unknown {
  if (sumOf(bytes) !== sum) throw damaged('its checksum does not match');
  return unpack(bytes, VALUES_LIMIT);
}

export function readIndex(bytes: Uint8Array, sum: number): SealedIndex {
  const { times, tables, names } = checked(bytes, sum) as WrittenIndex;
  return {
    // Copied, since a Float64Array must be aligned to eight bytes.
    times: new Float64Array(Uint8Array.from(times).buffer),
    tables: tables.map(([labels, isOwn]) => ({ labels, isOwn })),
    names: names.map(([name, at, length, ofList]) => ({ name, at, length, sum: ofList })),
  };
}

export const readSeries = (bytes: Uint8Array, sum: number): readonly SealedSeries[] =>
  (checked(bytes, sum) as readonly WrittenSeries[]).map(
    ([table, text, firstRow, at, length, kind]) => ({ table, text, firstRow, at, length, kind }),
  );
