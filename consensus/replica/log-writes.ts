// Passes Raft's writes to the log in order, and holds them back while a received snapshot replaces the log.
//
//   append ---------------------------------> log, at once          disk full: the log queues them
//   install -> saved -> log restarted -> swapped                    disk full: retried after each search for space
//   append behind an install ---- waits ----> log

import { isDiskFull } from '../log/disk.ts';
import type { LogBatch, LogStorage } from '../log/log-storage.ts';
import { batchBytes } from '../log/segment-writer.ts';
import type { HardState, SnapshotMeta } from '../raft/types.ts';

/**
 * The most bytes that may wait for the disk before a replica accepts no more entries from its leader, which sends them
 * again later. For a leader's own entries Raft has a limit: `maxUnappliedBytes`.
 */
const maxWaitingBytes = 64 << 20;

/** A received snapshot that was checked completely. */
export interface Installation {
  readonly meta: SnapshotMeta;
  readonly chunks: readonly Uint8Array[];
  /** The hard state of the new log. */
  readonly hardState: HardState;
  /** Restores the snapshot into the state machine. */
  readonly finish: () => void;
}

export interface LogWrites {
  /** Resolves when the batch is durable; rejects when the log has stopped. */
  readonly append: (batch: LogBatch) => Promise<void>;
  /** Makes the snapshot durable, restarts the log behind it, then calls `finish`. */
  readonly install: (installation: Installation) => Promise<void>;
  /** Whether too many bytes are waiting for the disk to accept more entries. */
  readonly isFull: () => boolean;
  readonly hasRoom: () => boolean;
  /** Looks for disk space again. Never rejects. */
  readonly seekRoom: () => Promise<void>;
}

export function createLogWrites(log: LogStorage): LogWrites {
  /** The newest installation, while it is running. */
  let gate: Promise<void> | undefined;
  let waitingBytes = 0;
  let onSpaceSought: (() => void) | undefined;

  /** Repeats work that failed on a full disk, after each search for space. */
  const onceThereIsSpace = async (work: () => Promise<void>): Promise<void> => {
    for (;;) {
      try {
        return await work();
      } catch (error) {
        if (!isDiskFull(error)) throw error;
        await new Promise<void>((sought) => (onSpaceSought = sought));
      }
    }
  };

  const install = async (before: Promise<void> | undefined, installation: Installation) => {
    const { meta, chunks, hardState, finish } = installation;
    await before;
    await onceThereIsSpace(() => log.saveSnapshot(meta, chunks));
    await onceThereIsSpace(() => log.restart(meta, hardState));
    finish();
  };

  return {
    append: (batch) => {
      const bytes = batchBytes(batch);
      waitingBytes += bytes;
      const written = gate === undefined ? log.append(batch) : gate.then(() => log.append(batch));
      return written.finally(() => (waitingBytes -= bytes));
    },
    install: (installation) => {
      const own = install(gate, installation).then(() => {
        if (gate === own) gate = undefined;
      });
      gate = own;
      return own;
    },
    isFull: () => waitingBytes > maxWaitingBytes,
    hasRoom: () => log.hasRoom() && onSpaceSought === undefined,
    seekRoom: async () => {
      await log.seekRoom();
      const again = onSpaceSought;
      onSpaceSought = undefined;
      again?.();
    },
  };
}
