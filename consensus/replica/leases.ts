// Leases at the leader: renewed after a quorum round, ended by an entry in the log.

import { ok, SkeinError, failed, type Result } from '../../runtime/index.ts';
import type { Lease } from '../store/store.ts';
import type { CommandAnswer } from '../store/state-machine.ts';
import { proposeOwn } from './own-commands.ts';
import { leadingPeer } from './routes.ts';
import type { LocalRequest, RemoteMessage } from './protocol.ts';
import { isRenewReply } from './replica-protocol.ts';
import type { Replica, ReplicaContext } from './replica.ts';

/** If the proposed end of a lease is not applied after this time, it is proposed again. */
const PROPOSE_RETRY_MS = 2_000;

/**
 * On the leader, starts the expiry timer of a lease that was just granted, and stops the timer of a lease that ended.
 */
export function followLease(replica: Replica, result: CommandAnswer, nowMs: number): void {
  if (result.type === 'lease-granted') replica.lessor.granted(result.lease, nowMs);
  if (result.type !== 'lease-ended') return;
  replica.lessor.ended(result.id);
  replica.endingLeases.delete(result.id);
}

/** The leader proposes the end of leases past their deadline. */
export function endExpiredLeases(replica: Replica, nowMs: number): void {
  for (const id of replica.lessor.expired(nowMs)) {
    const proposedAtMs = replica.endingLeases.get(id) ?? Number.NEGATIVE_INFINITY;
    if (nowMs - proposedAtMs < PROPOSE_RETRY_MS) continue;
    const isProposed = proposeOwn(replica, [{ type: 'end-lease', id }]);
    if (isProposed) replica.endingLeases.set(id, nowMs);
  }
}

const leaderChanged = (): SkeinError =>
  new SkeinError('unavailable', 'the leader changed while a lease was renewed');

const ended = (id: number): SkeinError =>
  new SkeinError('not-found', `lease ${id} has ended: its locks and keys are no longer held`);

/** Renews a lease for this peer: by a quorum round if it leads, else by asking the leader. */
export function keepLease(
  replica: Replica,
  ctx: ReplicaContext,
  request: Extract<LocalRequest, { type: 'keep-lease' }>,
): void {
  const { lease, deadlineAtMs, settle } = request;
  if (replica.raft.status().role === 'leader') {
    renew(replica, ctx, lease, deadlineAtMs, settle);
    return;
  }
  const peer = leadingPeer(replica);
  const waitMs = deadlineAtMs - ctx.clock.monotonicMs();
  if (peer === undefined || waitMs <= 0) {
    settle(
      failed(new SkeinError('unavailable', 'the zone has no leader that could renew a lease')),
    );
    return;
  }
  const { self } = replica;
  ctx.ask<Extract<RemoteMessage, { type: 'renew' }>>(
    replica.replicaAt(peer),
    (replyTo) => ({ type: 'renew', from: self, lease, replyTo }),
    waitMs,
    (reply) => ({ type: 'renewal-answered', lease, reply, settle }),
  );
}

/** Handles the leader's answer to a renewal. As a reply it has not been checked by a schema yet. */
export function renewalAnswered(
  lease: number,
  reply: unknown,
  settle: Extract<LocalRequest, { type: 'keep-lease' }>['settle'],
): void {
  if (!isRenewReply(reply)) return settle(failed(leaderChanged()));
  switch (reply.type) {
    case 'renewed':
      return settle(ok<Lease>({ id: lease, ttlMs: reply.ttlMs }));
    case 'ended':
      return settle(failed(ended(lease)));
    case 'not-leader':
      return settle(failed(leaderChanged()));
  }
}

/** Renews a lease for another peer, as the leader. */
export function renewForPeer(
  replica: Replica,
  ctx: ReplicaContext,
  message: Extract<RemoteMessage, { type: 'renew' }>,
  deadlineAtMs: number,
): void {
  const { lease, replyTo } = message;
  if (replica.raft.status().role !== 'leader') {
    replyTo.tell({ type: 'not-leader' });
    return;
  }
  renew(replica, ctx, lease, deadlineAtMs, (renewed) => {
    if (renewed.ok) replyTo.tell({ type: 'renewed', ttlMs: renewed.value.ttlMs });
    else replyTo.tell({ type: renewed.error.code === 'not-found' ? 'ended' : 'not-leader' });
  });
}

/**
 * A quorum must confirm that this replica still leads, in a round that began after the request arrived. Only then does
 * it know all leases: a new leader may not have applied a grant that its predecessor confirmed.
 */
function renew(
  replica: Replica,
  ctx: ReplicaContext,
  lease: number,
  deadlineAtMs: number,
  result: (renewed: Result<Lease>) => void,
): void {
  const settle = (confirmed: Result<number>): void => {
    if (!confirmed.ok) return result(confirmed);
    // Another leader may have confirmed the round; this replica's lease deadlines are then out of date.
    if (!replica.wasLeader) return result(failed(leaderChanged()));
    const renewed = replica.lessor.renewed(lease, ctx.clock.monotonicMs());
    return result(renewed === undefined ? failed(ended(lease)) : ok(renewed));
  };
  // Renewals are requested long before a lease ends, so they can wait and share the next heartbeat's round.
  replica.rounds.add(deadlineAtMs, settle, 'with-heartbeat');
}
