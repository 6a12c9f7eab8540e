// Publishes a replica's status to the rest of its peer.

import type { StoreStatus } from '../store/store.ts';
import { replicaRecord } from './replica-records.ts';
import { leadingPeer, peersOf } from './routes.ts';
import type { Replica } from './replica.ts';
import { raftTiming, TICK_MS } from './timing.ts';

export function postStatus(replica: Replica): void {
  const { raft, machine, status } = replica;
  const { role, term, applied, conf, ticksSinceContact, leader: leaderId } = raft.status();
  const lagMs = Math.max(replica.lagMs, replica.lag.reportedMs(leaderId));
  const slowDisk = replica.diskWatch.report();
  const leader = leadingPeer(replica);
  const isWitness = (id: number): boolean => replicaRecord(machine.view, id)?.isWitness === true;
  const isVoter = conf.voters.includes(replica.self.replica);
  const hasQuorum = role === 'leader' && ticksSinceContact <= 2 * raftTiming.heartbeatTicks;
  const posted: StoreStatus = {
    role: roleName(role, isVoter),
    term,
    ...(leader === undefined ? {} : { leader }),
    appliedIndex: applied,
    revision: machine.view.revision(),
    voters: peersOf(replica, conf.voters),
    learners: peersOf(replica, conf.learners),
    witnesses: peersOf(replica, [...conf.voters, ...conf.learners].filter(isWitness)),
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

function roleName(role: string, isVoter: boolean): StoreStatus['role'] {
  if (role === 'leader') return 'leader';
  if (role === 'candidate' || role === 'pre-candidate') return 'candidate';
  return isVoter ? 'follower' : 'learner';
}
