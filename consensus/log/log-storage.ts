// The port through which the Raft shell uses the log on disk: append in order, recover, snapshot, compact.

import type { Entry, HardState, ReplicaId, SnapshotMeta } from '../raft/types.ts';

/** What is written as one unit, in this order, before it is acknowledged. */
export interface LogBatch {
  readonly hardState?: HardState;
  /** Entries that continue the log, or overwrite it from the first one's index on. */
  readonly entries: readonly Entry[];
}

/** A state machine as bytes, in chunks of bounded size. */
export type SnapshotChunks = Iterable<Uint8Array> | AsyncIterable<Uint8Array>;

export interface LogStorage {
  /**
   * Resolves when the batch is durable. Batches are written in order and share a sync (group commit). On a full disk
   * the first batch waits, and all others behind it, until `seekRoom` finds space. A rejection is final, since the log
   * has then stopped. The exception is `overloaded`, when the queue is full: nothing was written then.
   */
  readonly append: (batch: LogBatch) => Promise<void>;
  /**
   * False while there is no disk space for the next segment. This is detected half a segment before appends have to
   * wait.
   */
  readonly hasRoom: () => boolean;
  /** Checks for disk space again if the disk was full. Call it periodically. Never rejects. */
  readonly seekRoom: () => Promise<void>;
  /**
   * Writes the snapshot to a temporary file, syncs it and renames it, which makes it the newest snapshot. Also used for
   * snapshots from the leader. On a full disk (`isDiskFull`) it leaves nothing behind.
   */
  readonly saveSnapshot: (meta: SnapshotMeta, chunks: SnapshotChunks) => Promise<void>;
  /** The newest snapshot's chunks, to restore from or to send. */
  readonly readSnapshot: () =>
    | { readonly meta: SnapshotMeta; readonly chunks: AsyncIterable<Uint8Array> }
    | undefined;
  /** Removes entries up to and including `index`, which the newest snapshot must cover. */
  readonly compact: (index: number) => Promise<void>;
  /**
   * Drops the whole log after a received snapshot has replaced it; `meta` must be the newest saved one. On a full disk
   * (`isDiskFull`) nothing changes.
   */
  readonly restart: (meta: SnapshotMeta, hardState: HardState) => Promise<void>;
  readonly stats: () => {
    readonly bytes: number;
    readonly syncs: number;
    readonly segments: number;
  };
  readonly close: () => Promise<void>;
}

/** The Raft state that was recovered from disk. */
export interface RecoveredLog {
  readonly replicaId: ReplicaId;
  readonly hardState: HardState;
  readonly snapshot?: SnapshotMeta;
  /** Entries after the snapshot, without a gap. */
  readonly entries: readonly Entry[];
}
