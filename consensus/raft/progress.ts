// The leader's view of one follower's progress, and the flow control of what it is sent.
//
//               accepted                    window full: paused until an
//      +---------------------------+        acknowledgement or a heartbeat's answer
//      |                           v
//   [ probe ] <-- rejected,   [ replicate ]
//      ^  |       unreachable      |
//      |  |                        |
//      |  |  entry it needs is     |  the same
//      |  |  compacted             |
//      |  v                        v
//   [ snapshot ] <-----------------+
//      reported, or an acknowledgement joins it to the log again
//
//   probe      one append at a time, paused until it or a heartbeat is answered
//   replicate  a pipeline of appends; `next` runs ahead of `match`
//   snapshot   no appends at all until the snapshot has arrived or failed

import type { RaftConfig } from './config.ts';
import {
  addInflight,
  createInflights,
  freeInflights,
  inflightCount,
  isFull,
  resetInflights,
  type Inflights,
} from './inflights.ts';

export type ProgressState = 'probe' | 'replicate' | 'snapshot';

export interface Progress {
  state: ProgressState;
  /**
   * The highest index up to which the follower's log is known to be on disk and equal to the leader's. 0 <= match <
   * next.
   */
  match: number;
  /** The next entry to send; those between `match` and `next` are sent but not acknowledged. */
  next: number;
  /** The highest commit index that was sent to the follower. */
  sentCommit: number;
  /** In state snapshot: the index of the snapshot that is being sent. */
  pendingSnapshot: number;
  /** Whether sending is paused until the follower responds. */
  isPaused: boolean;
  /** Whether an append is due even without entries. */
  isAppendDue: boolean;
  /** The leader's tick count when the follower's last message arrived. */
  lastContact: number;
  readonly inflights: Inflights;
}

/** The progress of a follower about which only one thing is known: it may lack the entries from `next` on. */
export function createProgress(config: RaftConfig, next: number, now: number): Progress {
  return {
    state: 'probe',
    match: 0,
    next,
    sentCommit: 0,
    pendingSnapshot: 0,
    isPaused: false,
    isAppendDue: false,
    lastContact: now,
    inflights: createInflights(config.maxInflightMessages, config.maxInflightBytes),
  };
}

function enter(progress: Progress, state: ProgressState): void {
  progress.state = state;
  progress.isPaused = false;
  progress.pendingSnapshot = 0;
  resetInflights(progress.inflights);
}

/**
 * Enters the probe state, which searches for the last entry that both logs share. After a snapshot, probing starts
 * right after the snapshot's index.
 */
export function becomeProbe(progress: Progress): void {
  const base = Math.max(progress.match, progress.pendingSnapshot);
  enter(progress, 'probe');
  progress.next = base + 1;
  progress.sentCommit = Math.min(progress.sentCommit, progress.next - 1);
}

export function becomeReplicate(progress: Progress): void {
  enter(progress, 'replicate');
  progress.next = progress.match + 1;
}

export function becomeSnapshot(progress: Progress, index: number): void {
  enter(progress, 'snapshot');
  progress.pendingSnapshot = index;
  progress.next = index + 1;
  progress.sentCommit = index;
}

/** The snapshot did not arrive: after the next heartbeat's answer, probe from the last index that surely matches. */
export function snapshotFailed(progress: Progress): void {
  progress.pendingSnapshot = 0;
  becomeProbe(progress);
  progress.isPaused = true;
}

/** The snapshot arrived; its acknowledgement, or the next heartbeat's answer, continues from there. */
export function snapshotDelivered(progress: Progress): void {
  becomeProbe(progress);
  progress.isPaused = true;
}

export function isPaused(progress: Progress): boolean {
  return progress.state === 'snapshot' || progress.isPaused;
}

/** Records an append of `count` entries that was just sent. */
export function sentEntries(progress: Progress, count: number, bytes: number): void {
  if (progress.state === 'probe') {
    progress.isPaused = true;
    return;
  }
  if (count > 0) {
    progress.next += count;
    addInflight(progress.inflights, progress.next - 1, bytes);
  }
  progress.isPaused = isFull(progress.inflights);
}

/** Whether sending `commit` could raise the follower's commit index. */
export function canBumpCommit(progress: Progress, commit: number): boolean {
  return commit > progress.sentCommit && progress.sentCommit < progress.next - 1;
}

/** Records that the follower has all entries up to `index`. Returns false if that was already known. */
export function acknowledge(progress: Progress, index: number): boolean {
  if (index <= progress.match) return false;
  progress.match = index;
  progress.next = Math.max(progress.next, index + 1);
  progress.isPaused = false;
  freeInflights(progress.inflights, index);
  return true;
}

/**
 * The follower rejected an append after `rejected` and may match up to `hint`. False when the rejection is outdated,
 * as duplicates and late messages are.
 */
export function stepBack(progress: Progress, rejected: number, hint: number): boolean {
  if (progress.state === 'replicate') {
    if (rejected <= progress.match) return false;
    becomeProbe(progress);
    return true;
  }
  // Only one probe is in flight at a time, so a current rejection must refer to that probe.
  if (progress.state === 'snapshot' || rejected !== progress.next - 1) return false;
  progress.next = Math.max(Math.min(rejected, hint + 1), progress.match + 1);
  progress.sentCommit = Math.min(progress.sentCommit, progress.next - 1);
  progress.isPaused = false;
  return true;
}

/** The number of unacknowledged appends. */
export function inflightOf(progress: Progress): number {
  return inflightCount(progress.inflights);
}
