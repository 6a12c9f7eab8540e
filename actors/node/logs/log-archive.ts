// The port to the logs on this machine's disk: those that outlive their pods, and the search in all of them.

import type { LiveLog } from './archive-paths.ts';
import type { PackReport } from './archive-tasks.ts';
import type { HeldCopies } from './replicas/held-replicas.ts';
import type { OwnLogs } from './replicas/own-logs.ts';
import type { LogTarget } from './exports/log-target.ts';
import type { LogQuestion } from './peer-query.ts';
import type { PodRecord } from './pod-record.ts';
import type { NamespaceBytes } from './budget.ts';

/** Logs that had to be kept and were not. */
export interface LogLosses {
  /** Of how many containers lines were lost within the last hour. */
  readonly logs: number;
  /** How long ago the newest lines were written that were deleted within the last day, to make room. */
  readonly deletedAgeMs: number | undefined;
  /** The namespaces that took most of the archive then. */
  readonly largest?: readonly NamespaceBytes[];
}

/** Copies between peers. */
export interface LogCopies {
  readonly held: HeldCopies;
  /** How long logs are kept here, if they are deleted at some age. */
  readonly keptMs: number | undefined;
}

export interface LogArchive {
  /** Whether logs are kept at all. Searches work in any case. */
  readonly isKept: boolean;
  /** Whether logs are deleted at some age. */
  readonly hasAgeLimit: boolean;
  readonly remember: (record: PodRecord) => Promise<void>;
  /** For a pod that is gone, where logs are not kept. */
  readonly forget: (uid: string) => Promise<void>;
  /** Writes a line into the log that belongs to this record. */
  readonly addEvent: (record: PodRecord, text: string, atMs: number) => Promise<void>;
  /** The bytes that wait to be packed. */
  readonly waitingBytes: () => Promise<number>;
  /** Tells when something arrives or goes, with its name if that is known. Returns a function that stops it. */
  readonly watch: (arrived: (name?: string) => void) => () => void;
  /** Packs what waits, and deletes what is too much. `living` are the uids of pods that are still here. */
  readonly pack: (living: readonly string[]) => Promise<PackReport>;
  /**
   * Deletes the half that goes first, since the disk is needed for more important things. Resolves with the bytes: 0
   * when there is too little to help.
   */
  readonly shrink: () => Promise<number>;
  /** Lines and the end of an answer, as in `found-line.ts`. */
  readonly search: (question: LogQuestion, live: readonly LiveLog[]) => AsyncIterable<unknown>;
  readonly losses: () => Promise<LogLosses>;
  /** What copies are made of. Absent where no logs are kept. */
  readonly own?: OwnLogs | undefined;
  /** A place outside the cluster that gets them, too. */
  readonly target?: LogTarget | undefined;
  /** Absent where this machine neither gives nor takes copies. */
  readonly copies?: LogCopies | undefined;
  readonly close: () => void;
}
