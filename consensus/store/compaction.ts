// Decides which old revisions the leader compacts next, a few steps at a time. Pure.
//
// There is no minimum age. A connected watch gets every event before it is removed, and a watch that returns too late
// must list again. Unlimited history would use up the peer's memory.

import type { Revision } from './store.ts';

/** How many revisions are kept for watchers that fell behind. */
export const keptRevisions = 10_000;
/**
 * The maximum bytes of history kept for watchers, as counted in `weights.ts`. With large values, fewer revisions are
 * kept.
 */
export const keptHistoryBytes = 64 * (1 << 20);
/** How many revisions one command removes; more at once would block the event loop for too long. */
export const compactionStep = 1_000;
/** How much history a store keeps. */
export interface Retention {
  readonly keptRevisions: number;
  readonly compactionStep: number;
  /** Default: `keptHistoryBytes`. */
  readonly keptHistoryBytes?: number;
}

export const defaultRetention: Retention = { keptRevisions, compactionStep };
/** How many commands are proposed at once: enough to keep up with new revisions under any load. */
const STEPS_AT_ONCE = 8;
/**
 * When the bytes exceed the limit, the history shrinks to this part of it, so that not every write needs a compaction.
 */
const KEPT_AFTERWARDS = 0.75;

/** The history that a store keeps. */
export interface KeptHistory {
  readonly compacted: Revision;
  readonly newest: Revision;
  readonly bytes: number;
  /** The bytes of the oldest `changes` changes. */
  readonly oldestBytes: (changes: number) => number;
}

/** The revisions to compact to now, one command each, beyond what was `proposed` already. */
export function compactionsDue(
  history: KeptHistory,
  proposed: Revision,
  retention: Retention = defaultRetention,
): readonly Revision[] {
  const byCount = history.newest - retention.keptRevisions;
  const start = Math.max(history.compacted, proposed);
  const retainedBytes = retention.keptHistoryBytes ?? keptHistoryBytes;
  const target = Math.max(byCount, targetForBytes(history, start, retainedBytes));
  const due: Revision[] = [];
  for (let at = start; at < target && due.length < STEPS_AT_ONCE;) {
    // Compaction by revision count proceeds in whole steps, so that an idle zone does nothing and a busy zone need not
    // compact on each write.
    const isOverBytes = target > byCount;
    if (!isOverBytes && target - at < retention.compactionStep) break;
    at = Math.min(at + retention.compactionStep, target);
    due.push(at);
  }
  return due;
}

/** The revision at which the history must begin to be within the limit; 0 when it is. */
function targetForBytes(history: KeptHistory, start: Revision, retainedBytes: number): Revision {
  const { compacted, newest, bytes, oldestBytes } = history;
  if (bytes - oldestBytes(start - compacted) <= retainedBytes) return 0;
  const excess = bytes - retainedBytes * KEPT_AFTERWARDS;
  let few = start - compacted;
  let many = newest - compacted;
  while (few < many) {
    const middle = (few + many) >>> 1;
    if (oldestBytes(middle) >= excess) many = middle;
    else few = middle + 1;
  }
  return compacted + few;
}
