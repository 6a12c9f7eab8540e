// Handles Raft's output: send at once, persist in order, apply what is committed, answer confirmed reads.

import type { LogBatch } from '../log/log-storage.ts';
import type { Message } from '../raft/messages.ts';
import type { Persist, Ready } from '../raft/ready.ts';
import type { Entry, SnapshotMeta } from '../raft/types.ts';
import { cutBySize, type WireMessage } from './protocol.ts';
import { recordsChanged } from './fence.ts';
import { leadershipChanged, takeWaiting } from './proposals.ts';
import { followLease } from './leases.ts';
import { isReplicaKey } from './replica-records.ts';
import { postStatus } from './replica-status.ts';
import { peerOf } from './routes.ts';
import type { Replica, ReplicaContext } from './replica.ts';
import { coverLog, installation } from './snapshots.ts';
import { offerSnapshot } from './snapshot-transfers.ts';
import { votersChanged } from './voters.ts';

/** A turn ends once it has applied this much, since watchers parse each change. */
export const APPLIED_PER_TURN_BYTES = 192 * 1024;

/**
 * Carries out Raft's pending output (its Ready). Called after every message. What is left after `appliedLimitBytes`
 * is continued in a later turn.
 */
export function handleReady(
  replica: Replica,
  ctx: ReplicaContext,
  appliedLimitBytes = Infinity,
): void {
  const { raft } = replica;
  for (let appliedBytes = 0; raft.hasReady();) {
    if (appliedBytes >= appliedLimitBytes) {
      ctx.endTurn();
      if (!replica.isFlushDue) ctx.self.tell({ type: 'flush' });
      replica.isFlushDue = true;
      break;
    }
    const ready = raft.ready();
    for (const entry of ready.committed)
      appliedBytes += entry.type === 'config' ? 0 : entry.data.length;
    sendMessages(replica, ctx, ready.messages);
    if (ready.persist !== undefined) persist(replica, ctx, ready.persist);
    applyCommitted(replica, ctx, ready.committed);
    serveReads(replica, ready);
    if (ready.softState !== undefined) leaderMayHaveChanged(replica, ctx);
  }
  // Raft either accepts a complete snapshot at once, or never.
  replica.receiver.discardWhole();
}

const bytesOf = (message: WireMessage): number =>
  message.type === 'append' ? message.entries.length : 0;

/** Sends one message per replica and round, unless its entries exceed the mesh's limit. */
function sendMessages(replica: Replica, ctx: ReplicaContext, messages: readonly Message[]): void {
  const byReplica = new Map<number, WireMessage[]>();
  for (const message of messages) {
    if (message.type === 'install-snapshot') {
      offerSnapshot(replica, ctx, message);
      continue;
    }
    const sent =
      message.type === 'append'
        ? { ...message, entries: replica.packEntries(message.entries) }
        : message;
    byReplica.getOrInsert(message.to, []).push(sent);
  }
  const { self: from, lagMs, wasLeader, idling } = replica;
  const isIdle = wasLeader && idling.isAsleep;
  for (const [to, batch] of byReplica) {
    const peer = peerOf(replica, to);
    // Before its first message, a new replica's peer may be unknown; Raft repeats the message itself.
    if (peer === undefined) continue;
    for (const part of cutBySize(batch, bytesOf)) {
      replica.replicaAt(peer).tell({
        type: 'raft',
        from,
        messages: part,
        ...(lagMs > 0 && { lagMs }),
        ...(isIdle && { isIdle }),
      });
    }
  }
}

/**
 * A received snapshot replaces state machine and log before anything later is written. Other writes go to the log at
 * once, which keeps their order and lets them share a sync. A commit index alone needs no sync, because it can be
 * learned again: it is written with the next write or the next tick.
 */
function persist(replica: Replica, ctx: ReplicaContext, write: Persist): void {
  const { token, entries, mustSync } = write;
  if (write.hardState !== undefined) replica.lastHardState = write.hardState;
  if (!mustSync) {
    replica.unwrittenCommit = token;
    return;
  }
  const isCommitDue = replica.unwrittenCommit !== undefined;
  replica.unwrittenCommit = undefined;
  const hardState = write.hardState ?? (isCommitDue ? replica.lastHardState : undefined);
  const batch = { entries, ...(hardState === undefined ? {} : { hardState }) };
  if (write.snapshot !== undefined) install(replica, ctx, write.snapshot);
  append(replica, ctx, token, batch);
}

/** Writes a commit index that no later write has included; called with each tick. */
export function writeCommit(replica: Replica, ctx: ReplicaContext): void {
  const { unwrittenCommit: token, lastHardState: hardState } = replica;
  if (token === undefined) return;
  replica.unwrittenCommit = undefined;
  append(replica, ctx, token, { entries: [], hardState });
}

function append(replica: Replica, ctx: ReplicaContext, token: number, batch: LogBatch): void {
  replica.diskWatch.writeStarted();
  ctx.run(
    () => replica.writes.append(batch),
    (outcome) =>
      outcome.ok ? { type: 'persisted', token } : { type: 'broken', error: outcome.error },
  );
}

/** Starts to install a received snapshot. Completion is reported by the append that is queued behind it. */
function install(replica: Replica, ctx: ReplicaContext, meta: SnapshotMeta): void {
  ctx.run(
    () => replica.writes.install(installation(replica, meta)),
    (outcome) => (outcome.ok ? { type: 'flush' } : { type: 'broken', error: outcome.error }),
  );
}

function applyCommitted(replica: Replica, ctx: ReplicaContext, entries: readonly Entry[]): void {
  if (entries.length === 0) return;
  for (const entry of entries) applyEntry(replica, ctx, entry);
  const { index } = entries.at(-1)!;
  replica.raft.applied(index);
  replica.rounds.applied(index);
  coverLog(replica, ctx, entries);
  takeWaiting(replica, index, ctx);
}

function applyEntry(replica: Replica, ctx: ReplicaContext, entry: Entry): void {
  if (entry.type === 'config') {
    replica.raft.applyConfChange(entry);
    votersChanged(replica);
    postStatus(replica);
    return;
  }
  const { request, answer, events, isRepeated } = replica.machine.apply(entry.index, entry.data);
  if (events.some(({ kv }) => isReplicaKey(kv.key))) recordsChanged(replica, ctx);
  // The peer of a new replica cannot start until it is a learner.
  if (events.some(({ kv }) => isReplicaKey(kv.key) && kv.version === 1)) replica.votersDueMs = 0;
  if (request?.session === replica.session)
    replica.pending.applied(request.sequence, answer, ctx.clock.monotonicMs());
  // A repeated answer may be about a lease that has ended since.
  if (replica.wasLeader && answer.ok && !isRepeated)
    followLease(replica, answer.value, ctx.clock.monotonicMs());
}

function serveReads(replica: Replica, ready: Ready): void {
  for (const { context, index } of ready.reads) replica.rounds.confirmed(context, index);
  for (const context of ready.refusedReads) replica.rounds.refused(context);
  if (ready.reads.length > 0) replica.rounds.applied(replica.raft.status().applied);
}

function leaderMayHaveChanged(replica: Replica, ctx: ReplicaContext): void {
  const { role, term, leader } = replica.raft.status();
  const isLeader = role === 'leader';
  if (isLeader && !replica.wasLeader) {
    replica.lessor.lead(replica.machine.leases(), ctx.clock.monotonicMs());
    replica.compactingTo = 0;
    replica.endingLeases.clear();
  }
  if (!isLeader && replica.wasLeader) replica.lessor.resign();
  if (isLeader !== replica.wasLeader) leadershipChanged(replica, isLeader, ctx);
  replica.wasLeader = isLeader;
  replica.pending.leaderChanged();
  postStatus(replica);
  ctx.log.info('the Raft leader changed', {
    role,
    term,
    leader: leader === 0 ? undefined : peerOf(replica, leader),
  });
  ctx.self.tell({ type: 'flush' });
}
