// The port that streams the files of a volume to and from an archive, for backups.

import type { Readable } from 'node:stream';
import type { Result } from '../../../../runtime/index.ts';

/** A volume that is being filled, chunk by chunk. */
export interface VolumeFilling {
  /** The bytes received so far. */
  readonly hereBytes: () => number;
  readonly add: (bytes: Uint8Array) => Promise<void>;
  readonly finish: () => Promise<Result<unknown>>;
}

/** Owners are stored as numeric ids. A stream fails if files cannot be read. */
export interface VolumeArchives {
  /** Files that change meanwhile are no failure. */
  readonly pack: (path: string) => Readable;
  /** `over` is called once the filling has ended, whatever the outcome. */
  readonly fill: (path: string, over: () => void) => VolumeFilling;
}

export interface PassOutcome {
  /** Whether any file differs from what the pass before has seen. */
  readonly hasChanged: boolean;
  /** The duration, without the time in which the reader of the changes was not ready. */
  readonly workMs: number;
  readonly lacksAttributes: boolean;
}

/** The ids of change streams. They name the indexes that a node keeps for a claim. All three are file names. */
export interface IndexNames {
  readonly claim: string;
  readonly id: string;
  readonly parent?: string | undefined;
}

/** Each pass yields the frames that lead from the last completed pass, or from the parent, to the present files. */
export interface VolumeScan {
  /** False if this node does not have the index of the parent. */
  readonly isIncremental: boolean;
  readonly usedBytes: number;
  readonly livePass: () => AsyncGenerator<Uint8Array, PassOutcome>;
  /**
   * Buffers a pass on the disk, between `freeze` and the function that it returns. If either throws, the pass is
   * discarded.
   */
  readonly frozenPass: (
    freeze: () => Promise<() => Promise<void>>,
  ) => Promise<AsyncIterable<Uint8Array>>;
  /** Stores the index, if the scan has names. */
  readonly keep: () => Promise<void>;
  readonly close: () => Promise<void>;
}

/** Reads and writes volumes as change streams. Every function throws if it fails. */
export interface BlockArchives {
  readonly scan: (path: string, names: IndexNames | undefined) => Promise<VolumeScan>;
  /** What may still be written before pods risk eviction. Undefined for a volume with a file system of its own. */
  readonly spareBytes: (path: string) => Promise<number | undefined>;
  /** `changes` is a whole chain of streams. */
  readonly fill: (path: string, changes: AsyncIterable<Uint8Array>) => Promise<void>;
}
