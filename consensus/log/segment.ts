// The format of a log segment: a preamble, a header record, then records up to the first zeros.

import { bufferOf, SkeinError } from '../../runtime/index.ts';
import type { ReplicaId } from '../raft/types.ts';
import type { ReadRecord } from './record.ts';
import { readRecord, nextWrite, recordBytes, recordTypes, writesBetween } from './record.ts';

/**
 * The version of the log format. Raise it when data on disk changes its meaning; a release refuses versions that it
 * does not know.
 */
export const LOG_FORMAT_VERSION = 1;
export const PREAMBLE_BYTES = 16;
const magic = Buffer.from('SKEINLOG');
const HEADER_DATA_BYTES = 31;
/** The offset of the first record after the header. */
export const firstRecordOffset = PREAMBLE_BYTES + recordBytes(HEADER_DATA_BYTES);

/** A segment's header. It is durable before the file gets its name, so it is never torn. */
export interface SegmentHeader {
  readonly replicaId: ReplicaId;
  /** The number of the segment, from 1 on. */
  readonly sequence: number;
  /** The size that the file was created with; a shorter file has lost its end. */
  readonly bytes: number;
  /** The last entry before this segment. */
  readonly baseIndex: number;
  readonly baseTerm: number;
  /** Whether a received snapshot has replaced everything before this segment. */
  readonly isRestart: boolean;
}

/** The contents of a segment, up to the first incomplete write. */
export interface SegmentScan {
  readonly header: SegmentHeader;
  /** The header record. Its `previousCrc` is the last checksum of the segment before. */
  readonly headerRecord: ReadRecord;
  readonly records: readonly ReadRecord[];
  /** The offset of the last complete write. */
  readonly lastWriteStart: number;
  /** The offset of the next record. */
  readonly end: number;
  readonly lastCrc: number;
  readonly lastWrite: number;
  /** Whether there are other bytes than zeros after `end`: a torn write or damage. */
  readonly hasResidue: boolean;
}

export function segmentName(sequence: number): string {
  return `segment-${String(sequence).padStart(12, '0')}.log`;
}

/** The sequence in a segment's file name; undefined for other files. */
export function sequenceOf(name: string): number | undefined {
  const match = /^segment-(\d{12})\.log$/.exec(name);
  return match === null ? undefined : Number(match[1]);
}

export function encodePreamble(): Buffer {
  const preamble = Buffer.alloc(PREAMBLE_BYTES);
  magic.copy(preamble);
  preamble.writeUInt32LE(LOG_FORMAT_VERSION, magic.length);
  return preamble;
}

export function encodeHeader(header: SegmentHeader): Buffer {
  const data = Buffer.alloc(HEADER_DATA_BYTES);
  data.writeUIntLE(header.replicaId, 0, 6);
  data.writeUIntLE(header.sequence, 6, 6);
  data.writeUIntLE(header.bytes, 12, 6);
  data.writeUIntLE(header.baseIndex, 18, 6);
  data.writeUIntLE(header.baseTerm, 24, 6);
  data.writeUInt8(header.isRestart ? 1 : 0, 30);
  return data;
}

/**
 * Scans a segment of `fileBytes`; `source` may omit zeros at its end. Throws `unsupported` for an unknown version and
 * `corrupt` for a damaged header.
 */
export function scanSegment(path: string, source: Buffer, fileBytes: number): SegmentScan {
  const { header, headerRecord } = readHeader(path, source);
  if (fileBytes < header.bytes) {
    throw corruptLog(path, fileBytes, `it was truncated from ${header.bytes} bytes`);
  }
  const scan = scanRecords(source, headerRecord);
  if (scan.records.length === 0) {
    throw corruptLog(path, headerRecord.end, 'the hard state after its header fails its checksum');
  }
  return { header, headerRecord, ...scan };
}

/** Reads a segment's header from its first `firstRecordOffset` bytes. Throws like `scanSegment`. */
export function readHeader(
  path: string,
  source: Buffer,
): Pick<SegmentScan, 'header' | 'headerRecord'> {
  checkPreamble(path, source);
  const headerRecord = readRecord(source, PREAMBLE_BYTES);
  if (headerRecord === undefined || headerRecord.type !== recordTypes.segment) {
    throw corruptLog(path, PREAMBLE_BYTES, 'its header fails its checksum');
  }
  const { data } = headerRecord;
  const view = bufferOf(data);
  const header: SegmentHeader = {
    replicaId: view.readUIntLE(0, 6),
    sequence: view.readUIntLE(6, 6),
    bytes: view.readUIntLE(12, 6),
    baseIndex: view.readUIntLE(18, 6),
    baseTerm: view.readUIntLE(24, 6),
    isRestart: view.readUInt8(30) === 1,
  };
  return { header, headerRecord };
}

/** Only complete writes count: the rest of a torn one was never acknowledged, and nothing may follow it. */
function scanRecords(
  source: Buffer,
  headerRecord: ReadRecord,
): Omit<SegmentScan, 'header' | 'headerRecord'> {
  const records: ReadRecord[] = [];
  let last = headerRecord;
  let whole = headerRecord;
  let wholeCount = 0;
  let lastWriteStart = PREAMBLE_BYTES;
  for (;;) {
    const next = readRecord(source, last.end);
    if (next === undefined || !follows(last, next)) break;
    records.push(next);
    last = next;
    if (!next.isLastOfWrite) continue;
    // The header is part of the same write as the hard state after it.
    if (wholeCount > 0) lastWriteStart = whole.end;
    whole = next;
    wholeCount = records.length;
  }
  return {
    records: records.slice(0, wholeCount),
    lastWriteStart,
    end: whole.end,
    lastCrc: whole.crc,
    lastWrite: whole.write,
    hasResidue: lastNonZero(source, whole.end) >= 0,
  };
}

function follows(last: ReadRecord, next: ReadRecord): boolean {
  const write = last.isLastOfWrite ? nextWrite(last.write) : last.write;
  return next.type !== recordTypes.segment && next.previousCrc === last.crc && next.write === write;
}

/**
 * Whether the bytes after the scanned records can be one torn write that was never acknowledged. That is impossible if
 * a whole record of a later write is among them: writes do not overlap, so the damaged one was complete.
 */
export function isTornTail(source: Buffer, scan: SegmentScan): boolean {
  const newest = nextWrite(scan.lastWrite);
  const stop = lastNonZero(source, scan.end);
  for (let offset = scan.end; offset <= stop; offset += 8) {
    const record = readRecord(source, offset);
    if (record !== undefined && writesBetween(newest, record.write) > 0) return false;
  }
  return true;
}

/** The offset of the last non-zero byte from `start` on; -1 when there is none. */
export function lastNonZero(source: Buffer, start: number): number {
  const zeros = Buffer.alloc(1 << 16);
  let end = source.length;
  while (end > start) {
    const from = Math.max(start, end - zeros.length);
    if (source.compare(zeros, 0, end - from, from, end) !== 0) {
      for (let at = end - 1; at >= from; at--) if (source[at] !== 0) return at;
    }
    end = from;
  }
  return -1;
}

function checkPreamble(path: string, source: Buffer): void {
  if (
    source.length < PREAMBLE_BYTES ||
    source.compare(magic, 0, magic.length, 0, magic.length) !== 0
  ) {
    throw corruptLog(path, 0, 'it does not begin with the magic bytes of a log segment');
  }
  const version = source.readUInt32LE(magic.length);
  if (version !== LOG_FORMAT_VERSION) {
    throw new SkeinError(
      'unsupported',
      `${path} has log format version ${version}, this program reads version ${LOG_FORMAT_VERSION}: ` +
        'start the program that wrote it, or a newer one',
      { path, version },
    );
  }
}

/** The error for a damaged log: which file, where, what, and what to do. */
export function corruptLog(path: string, offset: number, what: string): SkeinError {
  return new SkeinError(
    'corrupt',
    `${path} is corrupt at offset ${offset}: ${what}. Acknowledged entries may be lost, so this replica ` +
      'must not use it: run `skein rejoin` to set the log aside and join again as a new replica',
    { path, offset },
  );
}
