// Follows the headers of a tar stream. `tar` itself accepts an archive that is cut off between two files.

import { refused } from '../shell/failure.ts';
import type { FileOwner } from './file-owners.ts';

const BLOCK_BYTES = 512;
/** The types of headers whose content describes the next entry: pax records, and GNU's long name. */
const EXTENDED = new Set(['x', 'L']);
const EXTENDED_LIMIT_BYTES = 1 << 20;

export interface TarEntry {
  readonly name: string;
  readonly sizeBytes: number;
}

const textAt = (block: Buffer, start: number, length: number): string =>
  block.toString('utf8', start, start + length).split('\0')[0]!;

/** Octal digits, or a binary number if those would not fit. */
const numberAt = (header: Buffer, start: number, length: number): number =>
  header[start] === 0x80
    ? header.readUIntBE(start + length - 6, 6)
    : Number.parseInt(textAt(header, start, length), 8) || 0;

const sizeOf = (header: Buffer): number => numberAt(header, 124, 12);

export const ownerIn = (header: Buffer): FileOwner => ({
  uid: numberAt(header, 108, 8),
  gid: numberAt(header, 116, 8),
});

function hasChecksum(header: Buffer): boolean {
  const sum = header.reduce((total, byte, at) => total + (at >= 148 && at < 156 ? 32 : byte), 0);
  return sum === Number.parseInt(textAt(header, 148, 8), 8);
}

/** A parser that yields how many bytes it wants to read or to skip, and returns at the archive's end marker. */
function* parse(
  shown: string,
  onEntry: (entry: TarEntry) => void,
): Generator<{ readonly bytes: number; readonly isSkipped?: true }, void, Buffer> {
  for (let records = ''; ;) {
    const header = yield { bytes: BLOCK_BYTES };
    if (header.every((byte) => byte === 0)) return;
    if (!hasChecksum(header))
      throw refused(
        `${shown} is not a tar archive, or is damaged. Give a folder, a .tar or a .tar.gz.`,
      );
    const type = textAt(header, 156, 1);
    const recordOf = (key: string): string | undefined =>
      new RegExp(`^\\d+ ${key}=(.*)$`, 'm').exec(records)?.[1];
    const sizeBytes = EXTENDED.has(type)
      ? sizeOf(header)
      : Number(recordOf('size') ?? sizeOf(header));
    const bytes = Math.ceil(sizeBytes / BLOCK_BYTES) * BLOCK_BYTES;
    if (EXTENDED.has(type) && bytes <= EXTENDED_LIMIT_BYTES) {
      const text = textAt(yield { bytes }, 0, sizeBytes);
      records += type === 'L' ? `0 path=${text}\n` : text;
      continue;
    }
    // A sparse file of GNU tar continues its map in further blocks.
    for (let hasMore = type === 'S' && header[482] !== 0; hasMore;)
      hasMore = (yield { bytes: BLOCK_BYTES })[504] !== 0;
    onEntry({ name: recordOf('path') ?? textAt(header, 0, 100), sizeBytes });
    records = '';
    yield { bytes, isSkipped: true };
  }
}

/** Passes the stream on. Throws if it is no archive, if it is cut off, or if `onEntry` throws. */
export async function* checkedArchive(
  chunks: AsyncIterable<Uint8Array>,
  shown: string,
  onEntry: (entry: TarEntry) => void,
): AsyncGenerator<Uint8Array> {
  const parser = parse(shown, onEntry);
  let wanted = parser.next().value;
  let parts: Uint8Array[] = [];
  let count = 0;
  for await (const chunk of chunks) {
    for (let at = 0; wanted !== undefined && at < chunk.length;) {
      const part = chunk.subarray(at, at + wanted.bytes - count);
      if (wanted.isSkipped !== true) parts.push(part);
      at += part.length;
      count += part.length;
      if (count < wanted.bytes) break;
      wanted = parser.next(Buffer.concat(parts)).value;
      parts = [];
      count = 0;
    }
    yield chunk;
  }
  if (wanted !== undefined)
    throw refused(`${shown} is cut off, or is not a tar archive. Create it again.`);
}
