// Leases at the leader: renewed after a quorum round, ended by an entry in the log.

import { ok, SkeinError, failed, type Result } from '../../runtime/index.ts';
import type { Lease } from '../store/store.ts';
import type { CommandAnswer } from '../store/state-machine.ts';
import { flush } from './flush.ts';
import { refresh } from './freshness.ts';
import { timeoutFactorOf } from './lag.ts';
import { proposeOwn } from './own-commands.ts';
import { leadingPeer } from './routes.ts';
import type { RemoteMessage, RenewReply } from './protocol.ts';
import { isRenewReply } from './replica-protocol.ts';
import type { Replica, ReplicaContext, Renewal } from './replica.ts';
import { IDLE_HEARTBEAT_TICKS, TICK_MS } from './timing.ts';

/** If the proposed end of a lease is not applied after this time, it is proposed again. */
const PROPOSE_RETRY_MS = 2_000;
/** How long a renewal may wait for a quorum at a leader without lag. */
const RENEWAL_WAIT_MS = 2_000;
/** A renewal with less time than this does not wait for the heartbeat of an idle zone. */
const URGENT_BELOW_MS = 2 * IDLE_HEARTBEAT_TICKS * TICK_MS;
/** The most renewals in one message. */
const RENEWALS_LIMIT = 256;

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
export function keepLease(replica: Replica, ctx: ReplicaContext, renewal: Renewal): void {
  const { lease, deadlineAtMs, settle } = renewal;
  const isUrgent = deadlineAtMs - ctx.clock.monotonicMs() < URGENT_BELOW_MS;
  if (replica.raft.status().role === 'leader') renew(replica, ctx, lease, deadlineAtMs, settle);
  else replica.renewals.push(renewal);
  if (isUrgent || replica.renewals.length >= RENEWALS_LIMIT) sendRenewals(replica, ctx);
  // The duties of a peer renew their leases at the same moment.
  else if (replica.renewals.length === 1) ctx.after('renewals', 0, { type: 'renewals-due' });
  // Any quorum round confirms the renewals that have reached the leader before it.
  if (isUrgent && (replica.idling.isAsleep || replica.idling.heartbeatAtMs !== undefined))
    refresh(replica, ctx);
  flush(replica, ctx);
}

export function sendRenewals(replica: Replica, ctx: ReplicaContext): void {
  const { renewals, self: from } = replica;
  if (renewals.length === 0) return;
  replica.renewals = [];
  const peer = leadingPeer(replica);
  const waitMs =
    Math.min(...renewals.map(({ deadlineAtMs }) => deadlineAtMs)) - ctx.clock.monotonicMs();
  if (peer === undefined || waitMs <= 0) {
    const error = new SkeinError('unavailable', 'the zone has no leader that could renew a lease');
    for (const { settle } of renewals) settle(failed(error));
    return;
  }
  const leases = renewals.map(({ lease }) => lease);
  if (leases.length > 1) {
    return ctx.ask<Extract<RemoteMessage, { type: 'renew-all' }>>(
      replica.replicaAt(peer),
      (replyTo) => ({ type: 'renew-all', from, leases, replyTo }),
      waitMs,
      (replies) => ({ type: 'renewals-answered', renewals, replies }),
    );
  }
  ctx.ask<Extract<RemoteMessage, { type: 'renew' }>>(
    replica.replicaAt(peer),
    (replyTo) => ({ type: 'renew', from, lease: leases[0]!, replyTo }),
    waitMs,
    (reply) => ({
      type: 'renewals-answered',
      renewals,
      replies: reply.ok ? ok([reply.value]) : reply,
    }),
  );
}

export function renewalsAnswered(renewals: readonly Renewal[], replies: Result<unknown>): void {
  for (const [index, { lease, settle }] of renewals.entries()) {
    if (!replies.ok) settle(replies);
    else settle(outcomeOf(lease, Array.isArray(replies.value) ? replies.value[index] : undefined));
  }
}

function outcomeOf(lease: number, reply: unknown): Result<Lease> {
  if (!isRenewReply(reply) || reply.type === 'not-leader') return failed(leaderChanged());
  return reply.type === 'ended' ? failed(ended(lease)) : ok({ id: lease, ttlMs: reply.ttlMs });
}

function replyOf(renewed: Result<Lease>): RenewReply {
  if (renewed.ok) return { type: 'renewed', ttlMs: renewed.value.ttlMs };
  return { type: renewed.error.code === 'not-found' ? 'ended' : 'not-leader' };
}

/** Renews the leases of another peer, as the leader. */
export function renewForPeer(
  replica: Replica,
  ctx: ReplicaContext,
  message: Extract<RemoteMessage, { type: 'renew' | 'renew-all' }>,
): void {
  const leases = message.type === 'renew' ? [message.lease] : message.leases;
  const replies = new Map<number, RenewReply>();
  const answer = (index: number, reply: RenewReply): void => {
    replies.set(index, reply);
    if (message.type === 'renew') message.replyTo.tell(reply);
    else if (replies.size === leases.length)
      message.replyTo.tell(leases.map((_, at) => replies.get(at)!));
  };
  const isLeader = replica.raft.status().role === 'leader';
  const deadlineAtMs = ctx.clock.monotonicMs() + RENEWAL_WAIT_MS * timeoutFactorOf(replica.lagMs);
  for (const [index, lease] of leases.entries()) {
    if (!isLeader) answer(index, { type: 'not-leader' });
    else renew(replica, ctx, lease, deadlineAtMs, (renewed) => answer(index, replyOf(renewed)));
  }
  flush(replica, ctx);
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
