// The queue of linearizable reads: on a leader they wait until a quorum confirms its leadership, on a follower until
// they are forwarded in a batch.

import type { RaftCore, ReadQueue } from './core.ts';
import type { ReplicaId } from './types.ts';

export function createReadQueue(): ReadQueue {
  return { round: 0, waiting: [], acked: new Map(), isRoundDue: false, forward: [], size: 0 };
}

/** The leader has changed: all waiting reads are refused, so that they are asked again at once. */
export function abandonReads(core: RaftCore): void {
  const { reads } = core;
  for (const read of reads.waiting) refuseRead(core, read.from, read.contexts);
  core.refusedReads.push(...reads.forward);
  Object.assign(reads, createReadQueue());
}

/** Refuses reads, so that the requesting replica retries them. */
export function refuseRead(core: RaftCore, from: ReplicaId, contexts: readonly number[]): void {
  const { id } = core.config;
  if (from === id) core.refusedReads.push(...contexts);
  else {
    core.outbox.push({ type: 'read-index-refused', from: id, to: from, term: core.term, contexts });
  }
}
