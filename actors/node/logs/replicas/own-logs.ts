// The port for reading this machine's pod logs for replication. A file has the same bytes whether it is live or
// archived.

import type { LiveLog } from '../archive-paths.ts';
import type { NumberedFile } from '../segment-name.ts';
import type { PodRecord } from '../pod-record.ts';
import type { ReplicationBatch } from './replica-batch.ts';

export interface OwnFile extends NumberedFile {
  readonly podUid: string;
  /** The file's size. Undefined for archived files, whose size is found by reading them. */
  readonly bytes: number | undefined;
  /** When the file was last written. Undefined while the container may still append to it. */
  readonly endedMs: number | undefined;
  /** The path at which the file was last seen. Undefined if only its name is known. */
  readonly path: string | undefined;
}

export interface ReadBytes {
  readonly bytes: Uint8Array;
  /** Whether the read reached the current end of the file. */
  readonly isAll: boolean;
  /** When the file was last written, if it is complete and these are its final bytes. */
  readonly endedMs: number | undefined;
}

export interface OwnLogs {
  /** The log files of this machine's containers, including those that have exited. */
  readonly files: (live: readonly LiveLog[]) => readonly OwnFile[];
  /** The newest archived files that ended after `sinceMs`, up to `mostBytes` by their size in the archive. */
  readonly archivedSince: (sinceMs: number, mostBytes: number) => Promise<readonly OwnFile[]>;
  /** The file that has come into the archive's inbox under this name. */
  readonly arrived: (name: string) => OwnFile | undefined;
  /** Reads from a log file. Undefined if the file no longer exists. */
  readonly read: (
    file: OwnFile,
    offset: number,
    mostBytes: number,
  ) => Promise<ReadBytes | undefined>;
  /** Undefined while the log's pod is unknown. */
  readonly podOf: (uid: string) => PodRecord | undefined;
  readonly zip: (batch: ReplicationBatch) => Promise<Uint8Array>;
}
