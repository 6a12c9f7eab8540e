// Finds the peer on which a replica lives.

import { timeoutFactorOf } from './lag.ts';
import { replicaRecord } from './replica-records.ts';
import type { Replica } from './replica.ts';
import { raftTiming } from './timing.ts';

/** The log's records count first; what was heard only fills in. */
export const peerOf = (replica: Replica, id: number): string | undefined =>
  // A founder leads before there is any record of it.
  id === replica.self.replica
    ? replica.self.peer
    : (replicaRecord(replica.machine.view, id)?.peer ?? replica.routes.get(id));

/** The names of these replicas' peers, sorted, for people. */
export const peersOf = (replica: Replica, ids: Iterable<number>): readonly string[] =>
  [...ids].map((id) => peerOf(replica, id) ?? `replica ${id}`).sort();

/** The peer that leads. A learner never campaigns, so a leader that it has not heard for long counts as none. */
export function leadingPeer(replica: Replica): string | undefined {
  const { leader, role, ticksSinceContact } = replica.raft.status();
  const timeoutTicks = 2 * raftTiming.electionTicks * timeoutFactorOf(replica.lagMs);
  const hasLostContact = role !== 'leader' && ticksSinceContact > timeoutTicks;
  return leader === 0 || hasLostContact ? undefined : peerOf(replica, leader);
}
