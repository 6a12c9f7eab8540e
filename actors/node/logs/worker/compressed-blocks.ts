// The format of compressed logs: blocks of lines, each its own gzip member, so that `zcat` can read the file and Skein
// can seek to any block.
//
//   gzip header │ extra field: version, length, times, Bloom filter │ compressed lines │ gzip trailer      and so on

import { readSync } from 'node:fs';
import { gunzipSync, gzipSync } from 'node:zlib';
import { FILTER_OF_ANYTHING, filterOf } from '../ngram-bloom-filter.ts';
import type { LineTime } from '../found-line.ts';
import { openStreams, wholeLines } from './whole-lines.ts';

/** Bytes of log lines, before compression. */
export const BLOCK_BYTES = 256 * 1024;

/**
 * Records are never split, so a block may be much larger than `BLOCK_BYTES`. This limit keeps a damaged block from
 * filling the memory.
 */
const LINES_LIMIT_BYTES = 64 * 1024 * 1024;
/** Level 6 compresses a seventh better and takes twice the time. */
const LEVEL = 1;
const GZIP_HEADER_BYTES = 10;
const FLAGS_AT = 3;
const HAS_EXTRA = 4;
/** The id of Skein's subfield in the gzip extra field. */
const FIELD_ID = 'SK';
const VERSION = 1;
/**
 * The offset of Skein's subfield, which follows the length of all gzip extra fields and starts with its own id and
 * length.
 */
const FIELD_AT = GZIP_HEADER_BYTES + 2;
const DATA_AT = FIELD_AT + 4;
const FILTER_AT = DATA_AT + 1 + 4 + 8 + 8;
/** Enough for any header. */
const HEAD_LIMIT_BYTES = FILTER_AT + 4096;

export interface BlockHead {
  readonly offset: number;
  readonly bytes: number;
  readonly begunMs: number;
  readonly endedMs: number;
  readonly filter: Uint8Array;
}

/** `first` and `last` are the times of the block's first and last lines. */
export function compressBlock(lines: Buffer, first: LineTime, last: LineTime): Buffer {
  // A line that continues after the block may have any text.
  const filter = openStreams([lines]).size > 0 ? FILTER_OF_ANYTHING : filterOf(wholeLines(lines));
  const packed = gzipSync(lines, { level: LEVEL });
  const head = Buffer.alloc(FILTER_AT + filter.length);
  packed.copy(head, 0, 0, GZIP_HEADER_BYTES);
  head[FLAGS_AT]! |= HAS_EXTRA;
  head.writeUInt16LE(head.length - FIELD_AT, GZIP_HEADER_BYTES);
  head.write(FIELD_ID, FIELD_AT, 'latin1');
  head.writeUInt16LE(head.length - DATA_AT, FIELD_AT + 2);
  head.writeUInt8(VERSION, DATA_AT);
  head.writeUInt32LE(head.length + packed.length - GZIP_HEADER_BYTES, DATA_AT + 1);
  // A clock may have been set back in between.
  head.writeDoubleLE(Math.min(first.atMs, last.atMs), DATA_AT + 5);
  head.writeDoubleLE(Math.max(first.atMs, last.atMs), DATA_AT + 13);
  head.set(filter, FILTER_AT);
  return Buffer.concat([head, packed.subarray(GZIP_HEADER_BYTES)]);
}

/** The block headers of a file. Blocks after a damaged one, or after a truncation, cannot be read. */
export function readHeads(
  file: number,
  size: number,
): { readonly heads: readonly BlockHead[]; readonly isWhole: boolean } {
  const heads: BlockHead[] = [];
  let offset = 0;
  while (offset < size) {
    const buffer = Buffer.allocUnsafe(HEAD_LIMIT_BYTES);
    const read = buffer.subarray(0, readSync(file, buffer, 0, buffer.length, offset));
    const head = headIn(read, offset);
    if (head === undefined || offset + head.bytes > size) break;
    heads.push(head);
    offset += head.bytes;
  }
  return { heads, isWhole: offset === size };
}

function headIn(read: Buffer, offset: number): BlockHead | undefined {
  if (read.length < FILTER_AT || read.readUInt16BE(0) !== 0x1f8b) return undefined;
  if (read.toString('latin1', FIELD_AT, FIELD_AT + 2) !== FIELD_ID) return undefined;
  if (read.readUInt8(DATA_AT) !== VERSION) return undefined;
  const end = DATA_AT + read.readUInt16LE(FIELD_AT + 2);
  const bytes = read.readUInt32LE(DATA_AT + 1);
  if (end > read.length || bytes <= end) return undefined;
  return {
    offset,
    bytes,
    begunMs: read.readDoubleLE(DATA_AT + 5),
    endedMs: read.readDoubleLE(DATA_AT + 13),
    filter: read.subarray(FILTER_AT, end),
  };
}

/** The uncompressed size of a block, from its gzip trailer. */
export function uncompressedBytes(file: number, { offset, bytes }: BlockHead): number {
  const length = Buffer.alloc(4);
  readSync(file, length, 0, length.length, offset + bytes - length.length);
  return length.readUInt32LE();
}

/** The lines of a block. Throws if it was damaged. */
export function readBlock(file: number, { offset, bytes }: BlockHead): Buffer {
  const packed = Buffer.allocUnsafe(bytes);
  readSync(file, packed, 0, bytes, offset);
  return gunzipSync(packed, { maxOutputLength: LINES_LIMIT_BYTES });
}
