// The port that copies the files of a volume to another directory, on this machine or another, and sends only differences.

import type { Duplex } from 'node:stream';
import { z } from 'zod';
import type { Result } from '../../../../runtime/index.ts';

/** What the receiving side wants from the sending side. */
export const copyRequest = z.object({
  /** Flushes the file system first. After that, a write to a mapped file changes the file's times again. */
  isFlushed: z.boolean().optional(),
  /** Asks only for the names of the files that have changed within this time. */
  changedWithinMs: z.number().min(0).optional(),
});
export type CopyRequest = z.infer<typeof copyRequest>;

export interface CopyPass {
  /**
   * `copy` skips the files whose size and time are equal. `compare` reads all files on both sides. `verify` does so
   * too, or only for those that have changed within `changedWithinMs`.
   */
  readonly type: 'copy' | 'compare' | 'verify';
  readonly changedWithinMs?: number | undefined;
  /** Opens a stream that the other side passes to `serve`. Rejects with the reason why it cannot. */
  readonly connect: (request: CopyRequest) => Promise<Duplex>;
  readonly onProgress: (percent: number) => void;
  readonly signal: AbortSignal;
}

/** Owners, modes, times, links, holes and extended attributes are kept. Each call ends if its stream stalls. */
export interface FileCopier {
  /** What this machine lacks, with the remedy; undefined if nothing. */
  readonly whyUnsupported: () => Promise<string | undefined>;
  readonly usedBytes: (path: string) => Promise<Result<number>>;
  /** Sends nothing from outside the directory, whatever pods do in it meanwhile. Ends the stream. */
  readonly serve: (path: string, request: CopyRequest, stream: Duplex) => Promise<Result<void>>;
  /**
   * Makes the directory equal to the other side's, and flushes it. Resolves with the number of files that differed.
   * Fails with `too-large` if the disk is full.
   */
  readonly pull: (path: string, pass: CopyPass) => Promise<Result<number>>;
}
