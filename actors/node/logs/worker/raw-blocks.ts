// Reads an uncompressed log file in blocks of whole lines, with random access.

import { readSync } from 'node:fs';
import { readLineTime, type LineTime } from '../found-line.ts';
import { BLOCK_BYTES } from './compressed-blocks.ts';

const NEWLINE = 0x0a;
const SPACE = 0x20;
/** How much is read at a time when a line continues past its block. */
const MORE_BYTES = 32 * 1024;

export const blockCount = (size: number): number => Math.ceil(size / BLOCK_BYTES);

/** The lines that begin in the block with this index. The last one may lack its line feed. */
export function readRawBlock(file: number, size: number, index: number): Buffer {
  const begin = index * BLOCK_BYTES;
  const end = Math.min(size, begin + BLOCK_BYTES);
  // Includes the previous byte, which shows whether a line begins here.
  const from = Math.max(0, begin - 1);
  let read = bytesAt(file, from, end - from);
  if (begin > 0) {
    const first = read.indexOf(NEWLINE) + 1;
    // A line that fills the whole block began before it.
    if (first === 0) return Buffer.alloc(0);
    read = read.subarray(first);
  }
  if (read.length === 0 || read.at(-1) === NEWLINE) return read;
  const chunks = [read];
  for (let at = end; at < size; at += MORE_BYTES) {
    const more = bytesAt(file, at, Math.min(MORE_BYTES, size - at));
    const last = more.indexOf(NEWLINE);
    chunks.push(last === -1 ? more : more.subarray(0, last + 1));
    if (last !== -1) break;
  }
  return Buffer.concat(chunks);
}

function bytesAt(file: number, offset: number, length: number): Buffer {
  const buffer = Buffer.allocUnsafe(length);
  return buffer.subarray(0, readSync(file, buffer, 0, length, offset));
}

/** The time of the line that begins at `start`. Undefined for a damaged line. */
export function timeAt(lines: Buffer, start: number): LineTime | undefined {
  const space = lines.indexOf(SPACE, start);
  return space === -1 ? undefined : readLineTime(lines.toString('latin1', start, space));
}

/** The times of the first and last lines that have a valid one. */
export function timesOf(lines: Buffer): readonly [LineTime, LineTime] | undefined {
  let first: LineTime | undefined;
  for (let at = 0; at < lines.length && first === undefined; at = lines.indexOf(NEWLINE, at) + 1) {
    first = timeAt(lines, at);
    if (lines.indexOf(NEWLINE, at) === -1) break;
  }
  if (first === undefined) return undefined;
  for (let end = lines.at(-1) === NEWLINE ? lines.length - 1 : lines.length; end > 0;) {
    const start = lines.lastIndexOf(NEWLINE, end - 1) + 1;
    const last = timeAt(lines, start);
    if (last !== undefined) return [first, last];
    end = start - 1;
  }
  return [first, first];
}
