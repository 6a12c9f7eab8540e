// Tells a replica that has no contact with the zone which peer leads and, for an observer, where to fetch entries.

import { membersOf } from '../raft/conf-change/draft.ts';
import { sourcesOf } from './observing.ts';
import type { Sender } from './protocol.ts';
import { isObserver } from './relaying.ts';
import type { Replica } from './replica.ts';
import { leadingPeer } from './routes.ts';

export function giveDirections(replica: Replica, to: Sender): void {
  const leader = leadingPeer(replica);
  if (leader === undefined) return;
  // While the configuration has a free place, the leader is about to add the replica as a learner.
  const isFull = membersOf(replica.raft.status().conf).length >= replica.membersLimit;
  const sources = isFull && isObserver(replica, to.replica) ? sourcesOf(replica) : [];
  replica.replicaAt(to.peer).tell({ type: 'directions', from: replica.self, leader, sources });
}
