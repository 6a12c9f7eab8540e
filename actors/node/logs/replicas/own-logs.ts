// The port to the logs of this machine, as their copies are made of them. A file is the same bytes wherever it lies.

import type { LiveLog } from '../archive-paths.ts';
import type { NumberedFile } from '../segment-name.ts';
import type { PodRecord } from '../pod-record.ts';
import type { CopyBatch } from './replica-batch.ts';

export interface OwnFile extends NumberedFile {
  readonly podUid: string;
  /** How long it is. Undefined in the archive, where reading tells. */
  readonly bytes: number | undefined;
  /** When it was written last. Undefined while its log may go on in it. */
  readonly endedMs: number | undefined;
  /** Where it was seen. Undefined if only its name is known. */
  readonly path: string | undefined;
}

export interface ReadBytes {
  readonly bytes: Uint8Array;
  /** There is nothing more now. */
  readonly isAll: boolean;
  /** When the file was written last, if these are its last bytes for good. */
  readonly endedMs: number | undefined;
}

export interface OwnLogs {
  /** What the containers of this machine have, also of those that have ended. */
  readonly files: (live: readonly LiveLog[]) => readonly OwnFile[];
  /** What is in the archive and ended since then: the newest, up to `mostBytes` as it lies there. */
  readonly archivedSince: (sinceMs: number, mostBytes: number) => Promise<readonly OwnFile[]>;
  /** The file that has come into the archive's inbox under this name. */
  readonly arrived: (name: string) => OwnFile | undefined;
  /** Undefined if it is not there any more. */
  readonly read: (
    file: OwnFile,
    offset: number,
    mostBytes: number,
  ) => Promise<ReadBytes | undefined>;
  /** Undefined while nobody knows whose a log is. */
  readonly podOf: (uid: string) => PodRecord | undefined;
  readonly zip: (batch: CopyBatch) => Promise<Uint8Array>;
}
