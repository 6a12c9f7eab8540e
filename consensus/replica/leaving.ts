// How a replica leaves its zone permanently: it gives up its leadership first, then its record and its vote.
//
//   asked to leave --> transfers leadership, repeatedly asks the leader to remove it --> a leader confirms the removal
//
// Its own log is not enough to know that it was removed: the others may not know yet that the change is committed, and
// could not elect a leader without its vote.

import { failed, ok, SkeinError, type Result } from '../../runtime/index.ts';
import { membersOf } from '../raft/conf-change/draft.ts';
import type { LocalRequest } from './protocol.ts';
import type { Replica } from './replica.ts';
import { leadingPeer } from './routes.ts';
import { MEMBERSHIP_RETRY_MS } from './timing.ts';
import { leaveAsked, successor } from './voters.ts';

/** Transfers leadership to a suitable voter, if this replica leads. */
export function handOver(replica: Replica): void {
  if (replica.raft.status().role !== 'leader') return;
  const to = successor(replica);
  if (to !== undefined) replica.raft.transferLeader(to);
}

/**
 * Whether this is the zone's only replica. Also true while it joins, since it then knows no other replica to leave the
 * zone to.
 */
const isAlone = ({ raft, self }: Replica): boolean =>
  membersOf(raft.status().conf).every((id) => id === self.replica);

const lastOfZone = (): Result<never> =>
  failed(
    new SkeinError('forbidden', 'this is the last peer of its zone: stop it instead of leaving'),
  );

/** Errors, through the request: forbidden for the last peer of its zone. */
export function startLeaving(
  replica: Replica,
  request: Extract<LocalRequest, { type: 'leave-zone' }>,
): void {
  if (isAlone(replica)) return request.settle(lastOfZone());
  // If the caller asks again because the first answer took too long, it gets the same answer.
  const { leaving: before } = replica;
  replica.leaving = (left) => {
    before?.(left);
    request.settle(left);
  };
}

/** Called with each tick: transfers leadership, and asks to be removed. */
export function continueLeaving(replica: Replica, nowMs: number): void {
  if (replica.leaving === undefined || nowMs - replica.askedAtMs < MEMBERSHIP_RETRY_MS) return;
  replica.askedAtMs = nowMs;
  if (replica.raft.status().role === 'leader') {
    // All others have left meanwhile, so this replica stays and is recorded again.
    if (isAlone(replica)) return finishLeaving(replica, lastOfZone());
    // A leaving leader removes its own record first, so that no replica transfers leadership to it and a learner can
    // replace a lone voter.
    leaveAsked(replica, replica.self);
    return handOver(replica);
  }
  // A removed replica gets no more messages from a leader, so any peer may be the leader by now.
  const peer = leadingPeer(replica);
  for (const each of peer === undefined ? replica.joinThrough() : [peer]) {
    replica.replicaAt(each).tell({ type: 'leave', from: replica.self });
  }
}

/** The replica has been removed, or it stays after all. */
export function finishLeaving(replica: Replica, outcome: Result<void> = ok(undefined)): void {
  replica.hasLeft ||= outcome.ok;
  replica.leaving?.(outcome);
  replica.leaving = undefined;
}
