// The format of one log record, and how to tell a whole one from a broken one.
//
//   0 crc32c of all that follows   4 length of data    8 crc of the record before   12 number of the write
//  16 type   17 flags   18 zero   20 term (48 bits)   26 index (48 bits)   32 data, then zeros to a multiple of 8
//
// Each record contains the checksum of the one before, so a lost, moved or repeated record is noticed. The number of
// the write tells a torn write from damage: writes never overlap, so a whole record of a later write proves that the
// earlier one was complete.

import { crc32c } from './crc32c.ts';

export const RECORD_HEADER_BYTES = 32;
/** The most data in one record. */
export const maxRecordDataBytes = 64 << 20;

/** These numbers are stored on disk: never reuse one. */
export const recordTypes = { segment: 1, hardState: 2, normal: 3, config: 4 } as const;
const LAST_TYPE = 4;
const FLAG_LAST_OF_WRITE = 1;

export interface LogRecord {
  readonly type: number;
  /** Whether this is the last record of its disk write. */
  readonly isLastOfWrite: boolean;
  readonly previousCrc: number;
  /** The sequence number of the disk write that contains the record, modulo 2^32. */
  readonly write: number;
  readonly term: number;
  readonly index: number;
  readonly data: Uint8Array;
}

/** A record that was read, with its own checksum and the offset of the next one. */
export interface ReadRecord extends LogRecord {
  readonly crc: number;
  readonly end: number;
}

/** The size of a record with that much data. */
export function recordBytes(dataBytes: number): number {
  return (RECORD_HEADER_BYTES + dataBytes + 7) & ~7;
}

/** Writes a record at `offset` of a buffer with enough space; returns its checksum. */
export function writeRecord(target: Buffer, offset: number, record: LogRecord): number {
  const { data } = record;
  target.writeUInt32LE(data.length, offset + 4);
  target.writeUInt32LE(record.previousCrc, offset + 8);
  target.writeUInt32LE(record.write, offset + 12);
  target.writeUInt8(record.type, offset + 16);
  target.writeUInt8(record.isLastOfWrite ? FLAG_LAST_OF_WRITE : 0, offset + 17);
  target.writeUInt16LE(0, offset + 18);
  target.writeUIntLE(record.term, offset + 20, 6);
  target.writeUIntLE(record.index, offset + 26, 6);
  target.set(data, offset + RECORD_HEADER_BYTES);
  const end = offset + RECORD_HEADER_BYTES + data.length;
  target.fill(0, end, offset + recordBytes(data.length));
  const crc = crc32c(target, offset + 4, end);
  target.writeUInt32LE(crc, offset);
  return crc;
}

/** Reads the record at `offset`, with its data as a view; undefined when there is none or its checksum is wrong. */
export function readRecord(source: Buffer, offset: number): ReadRecord | undefined {
  if (offset + RECORD_HEADER_BYTES > source.length) return undefined;
  const type = source[offset + 16]!;
  const flags = source[offset + 17]!;
  const length = source.readUInt32LE(offset + 4);
  const end = offset + RECORD_HEADER_BYTES + length;
  if (type === 0 || type > LAST_TYPE || flags > FLAG_LAST_OF_WRITE) return undefined;
  if (length > maxRecordDataBytes || end > source.length) return undefined;
  const crc = source.readUInt32LE(offset);
  if (crc32c(source, offset + 4, end) !== crc) return undefined;
  return {
    type,
    isLastOfWrite: (flags & FLAG_LAST_OF_WRITE) !== 0,
    previousCrc: source.readUInt32LE(offset + 8),
    write: source.readUInt32LE(offset + 12),
    term: source.readUIntLE(offset + 20, 6),
    index: source.readUIntLE(offset + 26, 6),
    data: source.subarray(offset + RECORD_HEADER_BYTES, end),
    crc,
    end: offset + recordBytes(length),
  };
}

/** The number of the write after `write`. */
export function nextWrite(write: number): number {
  return (write + 1) >>> 0;
}

/** How many writes `later` comes after `earlier`, negative when before. */
export function writesBetween(earlier: number, later: number): number {
  return (later - earlier) | 0;
}
