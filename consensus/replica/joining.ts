// How a replica without data finds its zone: it asks to join until the leader or a source sends it a snapshot.

import { seekLeader } from './fence.ts';
import type { RemoteMessage } from './protocol.ts';
import type { Replica } from './replica.ts';
import { peersInTurn } from './routes.ts';
import { MEMBERSHIP_RETRY_MS } from './timing.ts';

/** How many peers a new replica asks at once; the next round asks others. */
const ASKED_AT_ONCE = 8;

/** Called with each tick. */
export function askToJoin(replica: Replica, nowMs: number): void {
  if (nowMs - replica.askedAtMs < MEMBERSHIP_RETRY_MS) return;
  const { conf, leader } = replica.raft.status();
  if (conf.voters.length > 0) return seekLeader(replica, nowMs);
  if (leader !== 0 || replica.roleWatch.isReleased) return;
  const { directedTo } = replica;
  replica.directedTo = undefined;
  for (const peer of directedTo === undefined
    ? peersInTurn(replica, ASKED_AT_ONCE)
    : [directedTo]) {
    // While the mesh knows no other peer, the next tick checks again.
    replica.askedAtMs = nowMs;
    sendJoin(replica, peer);
  }
}

function sendJoin({ replicaAt, self, traits, shares }: Replica, peer: string): void {
  const limit = Number.isFinite(shares.stateBytes) && { maxStateBytes: shares.stateBytes };
  replicaAt(peer).tell({ type: 'join', from: self, ...traits, ...limit });
}

export function directionsReceived(
  replica: Replica,
  { from, leader, sources }: Extract<RemoteMessage, { type: 'directions' }>,
): void {
  if (sources.length > 0) replica.upstream.directed = sources;
  if (replica.raft.status().conf.voters.length > 0) return;
  const isNewLeader =
    sources.length === 0 && replica.directedTo === undefined && leader !== from.peer;
  if (isNewLeader) sendJoin(replica, leader);
  // Once it has sources, a new replica need not bother the leader.
  replica.directedTo = sources.length > 0 ? from.peer : leader;
}
