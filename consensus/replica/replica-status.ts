// Publishes a replica's status to the rest of its peer.

import { membersOf } from '../raft/conf-change/draft.ts';
import type { ConfState, ReplicaId } from '../raft/types.ts';
import type { StoreStatus } from '../store/store.ts';
import { replicaRecord, replicaRecords } from './replica-records.ts';
import { leadingPeer, peerOf, peersOf } from './routes.ts';
import type { Replica, Roster } from './replica.ts';
import { raftTiming, TICK_MS } from './timing.ts';

export function postStatus(replica: Replica): void {
  const { raft, machine, status } = replica;
  const { role, term, applied, conf, ticksSinceContact, leader: leaderId } = raft.status();
  const lagMs = Math.max(replica.lagMs, replica.lag.reportedMs(leaderId));
  const slowDisk = replica.diskWatch.report();
  const leader = leadingPeer(replica);
  const { voters, learners, witnesses } = rosterOf(replica, conf);
  const isVoter = conf.voters.includes(replica.self.replica);
  const hasQuorum = role === 'leader' && ticksSinceContact <= 2 * raftTiming.heartbeatTicks;
  const posted: StoreStatus = {
    role: roleName(role, isVoter),
    term,
    ...(leader === undefined ? {} : { leader }),
    appliedIndex: applied,
    revision: machine.view.revision(),
    voters,
    learners,
    witnesses,
    // A healthy leader gets responses from its quorum within two heartbeats.
    staleMs: hasQuorum ? 0 : ticksSinceContact * TICK_MS,
    ...(replica.diskSpace.short.size === 0
      ? {}
      : { fullDisks: peersOf(replica, replica.diskSpace.short) }),
    stateBytes: machine.liveBytes(),
    ...(lagMs > 0 && { lagMs }),
    ...(slowDisk !== undefined && { slowDisk }),
  };
  status.post(posted);
}

/** Observers are listed as learners: both follow the log without a vote. */
function rosterOf(replica: Replica, conf: ConfState): Roster {
  if (replica.roster?.conf === conf) return replica.roster;
  const { view } = replica.machine;
  const members = new Set(membersOf(conf));
  const records = replicaRecords(view);
  const newest = new Map(records.map(({ peer, replica: id }) => [peer, id]));
  // While there is a place for every replica, one outside the configuration is still being added as a learner.
  const hasObservers = newest.size > replica.membersLimit;
  const observers = hasObservers ? [...newest.values()].filter((id) => !members.has(id)) : [];
  const following = [...conf.learners, ...observers];
  const isWitness = (id: ReplicaId): boolean => replicaRecord(view, id)?.isWitness === true;
  const roster = {
    conf,
    voters: peersOf(replica, conf.voters),
    learners: peersOf(replica, following),
    witnesses: peersOf(replica, [...conf.voters, ...following].filter(isWitness)),
  };
  // Until a member's record is applied here, its peer may be unknown.
  if ([...members].every((id) => peerOf(replica, id) !== undefined)) replica.roster = roster;
  return roster;
}

function roleName(role: string, isVoter: boolean): StoreStatus['role'] {
  if (role === 'leader') return 'leader';
  if (role === 'candidate' || role === 'pre-candidate') return 'candidate';
  return isVoter ? 'follower' : 'learner';
}
