// Finds the peer on which a replica lives.

import { timeoutFactorOf } from './lag.ts';
import { replicaRecord } from './replica-records.ts';
import type { Replica } from './replica.ts';
import { raftTiming } from './timing.ts';

/** The peer of a replica. The replica records in the store take precedence over routes learned from messages. */
export const peerOf = (replica: Replica, id: number): string | undefined =>
  // The replica that bootstraps a zone leads before it has a record.
  id === replica.self.replica
    ? replica.self.peer
    : (replicaRecord(replica.machine.view, id)?.peer ?? replica.routes.get(id));

/** The names of these replicas' peers, sorted, for people. */
export const peersOf = (replica: Replica, ids: Iterable<number>): readonly string[] =>
  [...ids].map((id) => peerOf(replica, id) ?? `replica ${id}`).sort();

/**
 * The leader's peer. A learner never campaigns, so after a long time without a message from its leader it reports no
 * leader.
 */
export function leadingPeer(replica: Replica): string | undefined {
  const { leader, role, ticksSinceContact } = replica.raft.status();
  const timeoutTicks = 2 * raftTiming.electionTicks * timeoutFactorOf(replica.lagMs);
  const hasLostContact = role !== 'leader' && ticksSinceContact > timeoutTicks;
  return leader === 0 || hasLostContact ? undefined : peerOf(replica, leader);
}

/** Up to `count` of the zone's other peers. Each call returns the next ones. */
export function peersInTurn(replica: Replica, count: number): readonly string[] {
  const peers = replica.joinThrough();
  if (peers.length <= count) return peers;
  // Replica ids are random, so many replicas that ask at once begin with different peers.
  const first = (replica.self.replica + count * replica.askedRounds++) % peers.length;
  return Array.from({ length: count }, (_, i) => peers[(first + i) % peers.length]!);
}
