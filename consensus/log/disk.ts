// The port for files on disk. A simulated disk can tear writes, lie and fill up.

import { SkeinError } from '../../runtime/index.ts';

/**
 * `read` opens an existing file. `write` creates it if missing, and writes are durable after `sync`. `write-through`
 * opens an existing file, in which a write resolves only when it is durable.
 */
export type Access = 'read' | 'write' | 'write-through';

export interface DiskFile {
  /** Reads up to `length` bytes from `offset`; fewer only at the end of the file. */
  readonly read: (offset: number, length: number) => Promise<Uint8Array>;
  /** Writes all of `bytes` or rejects; after a rejection any part may have been written. Only one write at a time. */
  readonly write: (offset: number, bytes: Uint8Array) => Promise<void>;
  readonly sync: () => Promise<void>;
  readonly close: () => Promise<void>;
}

/** Paths are joined with `/`. Every operation rejects on failure, and none is retried. */
export interface Disk {
  /** Creates a directory and its parents, readable by the owner only. */
  readonly makeDirectory: (path: string) => Promise<void>;
  /** The names in a directory, in no particular order. */
  readonly list: (directory: string) => Promise<readonly string[]>;
  readonly open: (path: string, access: Access) => Promise<DiskFile>;
  readonly sizeBytes: (path: string) => Promise<number>;
  /**
   * Creates a file of zeros and syncs it. On a full disk it rejects with an error for which `isDiskFull` is true, and
   * leaves no file.
   */
  readonly preallocate: (path: string, bytes: number) => Promise<void>;
  readonly rename: (from: string, to: string) => Promise<void>;
  readonly remove: (path: string) => Promise<void>;
  /** Removes an empty directory. */
  readonly removeDirectory: (path: string) => Promise<void>;
  /** Syncs a directory, which makes the creation, deletion and renaming of its files durable. */
  readonly syncDirectory: (path: string) => Promise<void>;
  /**
   * Locks a directory for this process. Rejects with `conflict` while another process holds the lock. Returns a
   * function that releases the lock.
   */
  readonly lock: (directory: string) => Promise<() => Promise<void>>;
}

/** The `details.reason` of every error that a full disk has caused, also in refusals to clients. */
export const diskFullReason = 'disk-full';

/** The disk is full: nothing was written, and the operation may be repeated once there is space. */
export function diskFull(path: string, cause?: unknown): SkeinError {
  return new SkeinError(
    'overloaded',
    `no disk space for ${path}: free some space`,
    { reason: diskFullReason, path },
    cause,
  );
}

/** Distinguishes a full disk, which is recoverable, from all other disk failures, which are not. */
export function isDiskFull(error: unknown): boolean {
  return (
    error instanceof SkeinError &&
    error.code === 'overloaded' &&
    error.details['reason'] === diskFullReason
  );
}
