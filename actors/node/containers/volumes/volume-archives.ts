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
  /** Packs a snapshot or a frozen volume. */
  readonly pack: (path: string) => Readable;
  /** Packs a volume to which pods may write, and marks the stream if it is torn. */
  readonly packLive: (path: string) => Readable;
  /** `over` is called once the filling has ended, whatever the outcome. */
  readonly fill: (path: string, over: () => void) => VolumeFilling;
}
