// Saves snapshots of the state machine, compacts the log behind them, and installs received ones.

import { isDiskFull } from '../log/disk.ts';
import type { SnapshotChunks } from '../log/log-storage.ts';
import { entryBytes } from '../raft/raft-log.ts';
import type { Entry, SnapshotMeta } from '../raft/types.ts';
import type { Installation } from './log-writes.ts';
import type { Replica, ReplicaContext, Coverage } from './replica.ts';
import { cutIndex, isSnapshotDue, TRAILING_ENTRIES } from './snapshot-schedule.ts';
import { raftTiming } from './timing.ts';

/** After a failure by a full disk, the next attempt waits this long. */
const SNAPSHOT_RETRY_MS = 10_000;

export function createCoverage(index: number, bytes: number): Coverage {
  return {
    index,
    bytes,
    appliedIndex: index,
    uncoveredBytes: 0,
    uncoveredSinceMs: undefined,
    saving: undefined,
    notBeforeMs: Number.NEGATIVE_INFINITY,
  };
}

/** Call this after entries were applied: it saves a snapshot when enough of the log is uncovered. */
export function coverLog(replica: Replica, ctx: ReplicaContext, entries: readonly Entry[]): void {
  const { coverage } = replica;
  for (const entry of entries) coverage.uncoveredBytes += entryBytes(entry);
  coverage.appliedIndex = entries.at(-1)?.index ?? coverage.appliedIndex;
  coverage.uncoveredSinceMs ??= ctx.clock.monotonicMs();
  saveSnapshotIfDue(replica, ctx);
}

/** Called with each tick and after each round of entries. */
export function saveSnapshotIfDue(replica: Replica, ctx: ReplicaContext): void {
  const { coverage, raft, machine } = replica;
  const { appliedIndex: index, uncoveredBytes, uncoveredSinceMs } = coverage;
  const nowMs = ctx.clock.monotonicMs();
  if (coverage.saving !== undefined || nowMs < coverage.notBeforeMs) return;
  const entries = index - coverage.index;
  const ageMs = nowMs - (uncoveredSinceMs ?? nowMs);
  const uncovered = { entries, bytes: uncoveredBytes, ageMs };
  const { snapshotFloorBytes, shares } = replica;
  if (!isSnapshotDue(uncovered, coverage.bytes, snapshotFloorBytes, shares.logBytes)) return;
  const term = raft.termAt(index);
  if (term === undefined) return;
  coverage.saving = { uncoveredBytes, beganAtMs: nowMs };
  const meta = { index, term, conf: raft.status().conf };
  const counted = countedChunks(machine.snapshot());
  ctx.run(
    () => replica.log.saveSnapshot(meta, counted.chunks),
    (outcome) => {
      if (outcome.ok) return { type: 'snapshot-saved', meta, bytes: counted.bytes() };
      if (isDiskFull(outcome.error)) return { type: 'snapshot-dropped' };
      return { type: 'broken', error: outcome.error };
    },
  );
}

function countedChunks(source: Iterable<Uint8Array>): {
  readonly chunks: SnapshotChunks;
  readonly bytes: () => number;
} {
  let bytes = 0;
  const chunks = function* () {
    for (const chunk of source) {
      bytes += chunk.length;
      yield chunk;
    }
  };
  return { chunks: chunks(), bytes: () => bytes };
}

/** The disk had no space for the snapshot, which only means a longer log for a while. */
export function snapshotDropped(replica: Replica, ctx: ReplicaContext): void {
  const { coverage } = replica;
  coverage.saving = undefined;
  coverage.notBeforeMs = ctx.clock.monotonicMs() + SNAPSHOT_RETRY_MS;
  ctx.log.warn('the disk is too full for a Raft snapshot: free some space');
}

/** The snapshot is durable, so entries that it covers may be removed. */
export function snapshotSaved(
  replica: Replica,
  ctx: ReplicaContext,
  meta: SnapshotMeta,
  bytes: number,
): void {
  const { coverage, raft } = replica;
  const { saving } = coverage;
  coverage.saving = undefined;
  if (saving === undefined || meta.index <= coverage.index) return;
  const isAllCovered = coverage.appliedIndex === meta.index;
  coverage.index = meta.index;
  coverage.bytes = bytes;
  coverage.uncoveredBytes -= saving.uncoveredBytes;
  coverage.uncoveredSinceMs = isAllCovered ? undefined : saving.beganAtMs;
  raft.snapshotTaken(meta);
  const { logBytes } = raft.status();
  const trailing = {
    entries: TRAILING_ENTRIES,
    bytes: Math.min(replica.snapshotFloorBytes, replica.shares.logBytes),
  };
  const wanted = raft.trailingIndex(meta.index, trailing);
  const index = cutIndex(wanted, logBytes, raft.followers().values(), raftTiming.electionTicks);
  raft.compact(index);
  ctx.run(
    () => replica.log.compact(index),
    (outcome) => (outcome.ok ? { type: 'flush' } : { type: 'broken', error: outcome.error }),
  );
}

/** The received snapshot at `meta.index`, which Raft accepted. It replaces state machine and log. */
export function installation(replica: Replica, meta: SnapshotMeta): Installation {
  const received = replica.receiver.collect(meta.index);
  if (received === undefined) {
    throw new Error(`no data was received for the snapshot at ${meta.index}`);
  }
  const { chunks, restoration } = received;
  const bytes = chunks.reduce((sum, { length }) => sum + length, 0);
  const finish = (): void => {
    restoration.finish(meta.index);
    replica.coverage = createCoverage(meta.index, bytes);
    replica.lives.clear();
    replica.roster = undefined;
  };
  return { meta, chunks, hardState: replica.lastHardState, finish };
}
