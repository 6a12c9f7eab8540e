// The port for the pod log archive on this machine's disk: stores logs that outlive their pods, and searches all logs.

import type { LiveLog } from './archive-paths.ts';
import type { CompressReport } from './archive-tasks.ts';
import type { HeldLogReplicas } from './replicas/held-replicas.ts';
import type { OwnLogs } from './replicas/own-logs.ts';
import type { LogTarget } from './exports/log-target.ts';
import type { PeerLogQuery } from './peer-query.ts';
import type { PodRecord } from './pod-record.ts';
import type { NamespaceBytes } from './budget.ts';

/** Logs that should have been retained but were lost. */
export interface LogLosses {
  /** How many containers lost lines within the last hour. */
  readonly logs: number;
  /** The age of the newest lines that were evicted for space within the last day. */
  readonly deletedAgeMs: number | undefined;
  /** The namespaces that used most of the log archive when lines were evicted. */
  readonly largest?: readonly NamespaceBytes[];
}

/** Log replication between peers. */
export interface LogReplication {
  readonly held: HeldLogReplicas;
  /** The retention time on this peer, if there is an age limit. */
  readonly keptMs: number | undefined;
}

export interface TimedLine {
  readonly text: string;
  readonly atMs: number;
}

export interface LogArchive {
  /** Whether logs are archived at all. Searches work either way. */
  readonly isKept: boolean;
  /** Whether logs are deleted at some age. */
  readonly hasAgeLimit: boolean;
  readonly remember: (record: PodRecord) => Promise<void>;
  /** Deletes the record of a pod that is gone, if logs are not archived. */
  readonly forget: (uid: string) => Promise<void>;
  /** Writes lines into the log that belongs to this record. */
  readonly addLines: (record: PodRecord, lines: readonly TimedLine[]) => Promise<void>;
  /** The bytes waiting to be compressed. */
  readonly waitingBytes: () => Promise<number>;
  /**
   * Calls back when a file enters or leaves the inbox, with its name if known. Returns a function that stops watching.
   */
  readonly watch: (arrived: (name?: string) => void) => () => void;
  /** Compresses the inbox and enforces retention. `living` are the uids of pods that are still on this node. */
  readonly pack: (living: readonly string[]) => Promise<CompressReport>;
  /**
   * Deletes half of the archive, in eviction order, to relieve disk pressure. Resolves with the bytes freed: 0 if the
   * archive is too small for that to help.
   */
  readonly shrink: () => Promise<number>;
  /** Yields the matching lines and then the end marker, as defined in `found-line.ts`. */
  readonly search: (query: PeerLogQuery, live: readonly LiveLog[]) => AsyncIterable<unknown>;
  readonly losses: () => Promise<LogLosses>;
  /** The source for replication and export. Absent if logs are not archived. */
  readonly own?: OwnLogs | undefined;
  /** An external sink that also gets the logs. */
  readonly target?: LogTarget | undefined;
  /** Absent if this machine neither sends nor holds log replicas. */
  readonly replication?: LogReplication | undefined;
  readonly close: () => void;
}
