// Opens one log segment, compressed or not, as numbered blocks of lines.

import { closeSync, fstatSync, openSync } from 'node:fs';
import { readBlock, readHeads, type BlockHead } from './compressed-blocks.ts';
import { blockCount, readRawBlock } from './raw-blocks.ts';
import type { Segment } from './segments.ts';

export interface OpenSegment {
  readonly blocks: number;
  /** False if blocks at the end cannot be read. */
  readonly isWhole: boolean;
  /** A block's header. Undefined for an uncompressed file, whose blocks have no headers. */
  readonly head: (index: number) => BlockHead | undefined;
  /** Reads a block. Throws if the block is damaged. */
  readonly read: (index: number) => Buffer;
  readonly close: () => void;
}

/** Undefined if the file is no longer at this path: it was moved, compressed or deleted meanwhile. */
export function openSegment({ path, inode, isPacked }: Segment): OpenSegment | undefined {
  let file: number;
  try {
    file = openSync(path, 'r');
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined;
    throw error;
  }
  const close = (): void => closeSync(file);
  const { size, ino } = fstatSync(file);
  // After a rotation, the next file of the log is at the same path.
  if (inode !== undefined && ino !== inode) {
    close();
    return undefined;
  }
  if (!isPacked) {
    const read = (index: number): Buffer => readRawBlock(file, size, index);
    return { blocks: blockCount(size), isWhole: true, head: () => undefined, read, close };
  }
  const { heads, isWhole } = readHeads(file, size);
  return {
    blocks: heads.length,
    isWhole,
    head: (index) => heads[index],
    read: (index) => readBlock(file, heads[index]!),
    close,
  };
}
