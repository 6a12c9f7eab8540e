// Changes a replica's role, and clears the state of the role it had.

import { assert } from '../../runtime/index.ts';
import { committedIndex } from './quorum/joint.ts';
import { abandonReads } from './read-queue.ts';
import type { ReplicaId } from './types.ts';
import { drawElectionTimeout, type RaftCore } from './core.ts';

/** Clears the state of the former role; in a new term, the vote as well. */
export function resetRole(core: RaftCore, term: number): void {
  assert(term >= core.term, `term ${term} after ${core.term}`);
  if (term !== core.term) {
    core.term = term;
    core.vote = 0;
  }
  core.leader = 0;
  core.heartbeatElapsed = 0;
  drawElectionTimeout(core);
  core.transfer = undefined;
  core.votes = new Map();
  core.progress = new Map();
  core.pendingConfIndex = 0;
  core.unappliedBytes = 0;
  core.isSendDue = false;
  core.dueFollowers.clear();
  abandonReads(core);
}

/** The number of ticks since the leader last had contact with a quorum, counting itself. */
export function ticksSinceQuorum(core: RaftCore): number {
  const contact = committedIndex(core.conf, (id) =>
    id === core.config.id ? core.now : core.progress.get(id)?.lastContact,
  );
  return core.now - Math.min(contact, core.now);
}

export function becomeFollower(core: RaftCore, term: number, leader: ReplicaId): void {
  // Without this, a former leader would count its time without a quorum from before its election.
  if (core.role === 'leader') core.leaderContact = core.now - ticksSinceQuorum(core);
  resetRole(core, term);
  core.role = 'follower';
  core.leader = leader;
  if (leader !== 0) core.leaderContact = core.now;
}
