// The journal, a write-ahead log of the head: records every row as it is added, so that a crash loses no earlier
// sample. Pure.
//
//   <length> <checksum> [when, new tables, new series, which values changed, their values]   one record for each row
//
// A journal begins with a new head, so its first record has everything. Replay stops at a truncated record.

import { crc32c } from '../../../../consensus/index.ts';
import { bufferOf, pack, unpack } from '../../../../runtime/index.ts';
import type { Labels } from '../../../promql/labels.ts';
import { addSeries, appendRow, openTable, type SeriesHead } from './series-head.ts';

const HEADER_BYTES = 8;
/** The limit on the values in one record. It is large because a journal's first record names all series. */
const VALUES_LIMIT = 4 * 1024 * 1024;

/** Larger records are encoded and replayed with pauses. */
const SLICE_SERIES = 5_000;
const SLICE_BYTES = 1024 * 1024;

/** How much of a head is in its journal. */
export interface JournalCursor {
  readonly tables: number;
  readonly series: number;
}

export const JOURNAL_START: JournalCursor = { tables: 0, series: 0 };

export const cursorAtEnd = ({ tables, texts }: SeriesHead): JournalCursor => ({
  tables: tables.length,
  series: texts.length,
});

type Record = readonly [
  atMs: number,
  tables: readonly (readonly [key: string, labels: Labels, isOwn: boolean])[],
  series: readonly (readonly [table: number, text: string])[],
  changed: Uint8Array,
  values: Uint8Array,
];

const bytesOf = (array: Uint32Array | Float64Array): Uint8Array =>
  new Uint8Array(array.buffer, array.byteOffset, array.byteLength);

/**
 * Call this before the row is appended to the head block, whose last values show which series have changed. The record
 * itself is encoded later, by the generator, which yields where the caller may pause.
 */
export function journalRecord(
  head: SeriesHead,
  cursor: JournalCursor,
  atMs: number,
  row: Float64Array,
): Generator<void, Uint8Array> {
  const { columns, texts, tableOf } = head;
  const changed = new Uint32Array(row.length);
  const values = new Float64Array(row.length);
  let count = 0;
  for (let series = 0; series < row.length; series++) {
    const value = row[series]!;
    if (series < cursor.series && Object.is(value, columns.last(series))) continue;
    changed[count] = series;
    values[count++] = value;
  }
  const content: Record = [
    atMs,
    head.tables.slice(cursor.tables).map(({ key, labels, isOwn }) => [key, labels, isOwn]),
    texts.slice(cursor.series).map((text, at) => [tableOf[cursor.series + at]!, text]),
    bytesOf(changed.subarray(0, count)),
    bytesOf(values.subarray(0, count)),
  ];
  return encoded(content);
}

function* encoded(content: Record): Generator<void, Uint8Array> {
  const [, , newSeries] = content;
  if (newSeries.length > SLICE_SERIES) yield;
  const body = pack(content);
  const record = Buffer.allocUnsafe(HEADER_BYTES + body.length);
  let sum = 0;
  for (let at = 0; at < body.length; at += SLICE_BYTES) {
    if (body.length > SLICE_BYTES) yield;
    const slice = body.subarray(at, at + SLICE_BYTES);
    record.set(slice, HEADER_BYTES + at);
    sum = crc32c(slice, 0, slice.length, sum);
  }
  record.writeUInt32LE(body.length, 0);
  record.writeUInt32LE(sum >>> 0, 4);
  return record;
}

/**
 * Adds the rows of a journal to an empty head, and yields where the caller may pause. Returns how many bytes were whole
 * records.
 */
export function* replayJournal(journal: Uint8Array, head: SeriesHead): Generator<void, number> {
  const file = bufferOf(journal);
  let row = new Float64Array(0);
  let at = 0;
  while (file.length - at >= HEADER_BYTES) {
    const length = file.readUInt32LE(at);
    const end = at + HEADER_BYTES + length;
    // A file that was cut off by a power failure may end in zeros.
    if (length === 0 || end > file.length) break;
    const body = file.subarray(at + HEADER_BYTES, end);
    if (crc32c(body) >>> 0 !== file.readUInt32LE(at + 4)) break;
    const [atMs, tables, series, positions, values] = unpack(body, VALUES_LIMIT) as Record;
    for (const [key, labels, isOwn] of tables) openTable(head, key, labels, isOwn);
    for (const [table, text] of series) {
      addSeries(head, head.tables[table]!, text);
      if (head.texts.length % SLICE_SERIES === 0) yield;
    }
    const next = new Float64Array(head.texts.length);
    next.set(row);
    row = next;
    const numbers = bufferOf(values);
    const changed = bufferOf(positions);
    for (let index = 0; index * 4 < changed.length; index++) {
      row[changed.readUInt32LE(index * 4)] = numbers.readDoubleLE(index * 8);
    }
    appendRow(head, atMs, row);
    at = end;
    if (row.length > SLICE_SERIES) yield;
  }
  return at;
}
