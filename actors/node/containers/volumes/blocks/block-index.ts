// The block index: what the change streams of a volume contain so far, sorted as a pass visits the files.
//
//   the key of the checksums | for each path: a frame with its entry, and for a file the checksum of each block

import { createCipheriv, createSecretKey, randomBytes, type KeyObject } from 'node:crypto';
import { openSync } from 'node:fs';
import { createReader, createWriter } from './buffered-files.ts';

export const BLOCK_BYTES = 16 << 10;
const CHECKSUM_BYTES = 16;
const KEY_BYTES = 16;
const NONCE = Buffer.alloc(12);
const ZEROS = Buffer.alloc(BLOCK_BYTES);
/** Stands for a block of zeros, and so for a hole or a block beyond the end. */
export const ZERO_CHECKSUM: Buffer = Buffer.alloc(CHECKSUM_BYTES);

export interface IndexEntry {
  readonly path: string;
  readonly type: 'file' | 'directory' | 'symlink' | 'special' | 'link';
  /** Changes with the file: its inode, size and change time. For a link, its target. */
  readonly version: string;
  /** Whether every change after the file was read changes `version`. */
  readonly isSettled: boolean;
  readonly blocks: number;
}

export interface IndexUpdate {
  /** The next entry of the old index. */
  readonly peek: () => IndexEntry | undefined;
  /** Moves past that entry. `oldChecksum` then returns those of its blocks. */
  readonly take: () => void;
  readonly oldChecksum: () => Buffer;
  readonly add: (entry: IndexEntry) => void;
  readonly addChecksum: (checksum: Buffer) => void;
  readonly checksumOf: (block: Buffer) => Buffer;
  readonly finish: () => void;
}

/** Whether a pass visits path `a` before path `b`. */
export const isBefore = (a: string, b: string): boolean =>
  a !== b && a.replaceAll('/', '\0') < b.replaceAll('/', '\0');

function checksumOf(key: KeyObject, block: Buffer): Buffer {
  if (block.equals(ZEROS.subarray(0, block.length))) return ZERO_CHECKSUM;
  const mac = createCipheriv('aes-128-gcm', key, NONCE).setAAD(block);
  mac.final();
  return mac.getAuthTag();
}

/** Reads the index `from`, if there is one, while it writes the index `to`. */
export function updateIndex(from: string | undefined, to: string): IndexUpdate {
  const old = from === undefined ? undefined : createReader(openSync(from, 'r'));
  const file = openSync(to, 'w', 0o600);
  const next = createWriter(file);
  const keyBytes = old?.read(KEY_BYTES) ?? randomBytes(KEY_BYTES);
  const key = createSecretKey(keyBytes);
  next.write(keyBytes);
  let upcoming: IndexEntry | undefined;
  let unreadBlocks = 0;
  const oldChecksum = (): Buffer => {
    if (unreadBlocks === 0) return ZERO_CHECKSUM;
    unreadBlocks--;
    return old!.read(CHECKSUM_BYTES);
  };
  return {
    peek: () => {
      if (upcoming !== undefined) return upcoming;
      while (unreadBlocks > 0) oldChecksum();
      const frame = old?.readFrame();
      upcoming = frame && (JSON.parse(frame.payload.toString()) as IndexEntry);
      return upcoming;
    },
    take: () => {
      unreadBlocks = upcoming!.blocks;
      upcoming = undefined;
    },
    oldChecksum,
    add: (entry) => next.writeJson(0, entry),
    addChecksum: next.write,
    checksumOf: (block) => checksumOf(key, block),
    finish: next.flush,
  };
}
