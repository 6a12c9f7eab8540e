// Serves observers: answers their fetches with committed entries, or with a snapshot if they are too far behind.

import { membersOf } from '../raft/conf-change/draft.ts';
import type { ReplicaId } from '../raft/types.ts';
import type { RemoteMessage, Sender } from './protocol.ts';
import { replicaRecord } from './replica-records.ts';
import type { HeldFetches, Replica, ReplicaContext } from './replica.ts';
import { offerSnapshot } from './snapshot-transfers.ts';
import { FETCH_HOLD_MS } from './timing.ts';

/** The most snapshots that a replica sends at a time before it leaves observers to other sources. */
const TRANSFERS_LIMIT = 2;

export const createHeldFetches = (): HeldFetches => ({ waiting: new Map(), commit: 0, leader: 0 });

/** Whether this replica's log records the other one as part of the zone, and outside the configuration. */
export function isObserver({ raft, machine }: Replica, id: ReplicaId): boolean {
  return (
    replicaRecord(machine.view, id) !== undefined && !membersOf(raft.status().conf).includes(id)
  );
}

export function fetchAsked(
  replica: Replica,
  { from, after }: Extract<RemoteMessage, { type: 'fetch' }>,
  ctx: ReplicaContext,
): void {
  const { raft, fetches } = replica;
  fetches.waiting.delete(from.replica);
  if (!isObserver(replica, from.replica)) return;
  const { commit, firstIndex } = raft.status();
  if (after + 1 < firstIndex) relaySnapshot(replica, from, ctx);
  else if (after < commit) relay(replica, from, after);
  else fetches.waiting.set(from.replica, { from, after, sinceMs: ctx.clock.monotonicMs() });
}

/** Answers the held fetches if an entry was committed or the leader has changed. Called after every message. */
export function answerFetches(replica: Replica): void {
  const { raft, fetches } = replica;
  if (fetches.waiting.size === 0) return;
  const { commit, leader } = raft.status();
  if (commit === fetches.commit && leader === fetches.leader) return;
  const isLeaderNew = leader !== fetches.leader;
  fetches.commit = commit;
  fetches.leader = leader;
  for (const { from, after } of fetches.waiting.values()) {
    if (isLeaderNew || after < commit) relay(replica, from, after);
  }
}

/** Answers fetches that have waited for long without entries, so that their observers know the leader is alive. */
export function answerOldFetches(replica: Replica, nowMs: number): void {
  for (const { from, after, sinceMs } of replica.fetches.waiting.values()) {
    if (nowMs - sinceMs >= FETCH_HOLD_MS) relay(replica, from, after);
  }
}

function relay(replica: Replica, to: Sender, after: number): void {
  replica.fetches.waiting.delete(to.replica);
  const found = replica.raft.relayTo(to.replica, after);
  if (found === undefined) return;
  const { message, leader, ticksSinceContact } = found;
  const append = { ...message, entries: replica.packEntries(message.entries) };
  replica
    .replicaAt(to.peer)
    .tell({ type: 'relay', from: replica.self, append, leader, ticksSinceContact });
}

function relaySnapshot(replica: Replica, to: Sender, ctx: ReplicaContext): void {
  const receivers = replica.sender.receivers();
  if (receivers.length >= TRANSFERS_LIMIT || receivers.includes(to.replica)) return;
  const { id, term } = replica.raft.status();
  const header = { from: id, to: to.replica, term };
  offerSnapshot(replica, ctx, { ...header, type: 'install-snapshot', isRelayed: true });
}
