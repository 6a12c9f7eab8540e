// Membership management at the leader: records replicas that join, removes those that leave, and proposes the next
// configuration change.

import type { Transaction } from '../store/store.ts';
import type { ConfStep } from '../raft/conf-change/change.ts';
import type { RaftStatus } from '../raft/status.ts';
import type { ReplicaId } from '../raft/types.ts';
import type { RemoteMessage, Sender } from './protocol.ts';
import { fitterThan, heirAmong, type LeaderCandidate } from './leader-choice.ts';
import { proposeOwn } from './own-commands.ts';
import {
  forgetReplica,
  recordIncarnation,
  recordReplica,
  replicaKey,
  replicaRecord,
  replicaRecords,
  type ReplicaRecord,
} from './replica-records.ts';
import type { Replica, ReplicaContext } from './replica.ts';
import { admitReplica } from './roles.ts';
import { peerOf } from './routes.ts';
import { VOTER_CHECK_INTERVAL_MS } from './timing.ts';
import { selectVoters, voterLimits, type VoterChange } from './voter-selection.ts';
import type { Candidate } from './voter-spread.ts';

/** A learner that is at most this many entries behind the commit index may vote. */
const CAUGHT_UP_ENTRIES = 1_000;

/**
 * How many incarnation numbers are recorded per check after a whole zone has restarted; the rest are recorded by later
 * checks.
 */
const INCARNATIONS_PER_CHECK = 32;

const propose = (replica: Replica, transaction: Transaction): void =>
  void proposeOwn(replica, [{ type: 'transaction', transaction }]);

/** Handles a new replica's request to join, which the replica repeats until it is recorded. */
export function joinAsked(
  replica: Replica,
  message: Extract<RemoteMessage, { type: 'join' }>,
  nowMs: number,
): void {
  const { from } = message;
  if (replica.raft.status().role !== 'leader') return;
  if (replica.machine.view.get(replicaKey(from.replica)) !== undefined) return;
  if (admitReplica(replica, message, nowMs)) propose(replica, recordReplica(from, message));
}

/** A replica is leaving permanently. If it is the leader itself, it first transfers its leadership. */
export function leaveAsked(replica: Replica, from: Sender): void {
  const { role, term, conf } = replica.raft.status();
  if (role !== 'leader') return;
  if (replica.machine.view.get(replicaKey(from.replica)) !== undefined) {
    return propose(replica, forgetReplica(from.replica));
  }
  const { voters, votersOutgoing, learners } = conf;
  const isMember = [...voters, ...votersOutgoing, ...learners].includes(from.replica);
  if (isMember) return;
  replica.replicaAt(from.peer).tell({ type: 'left', from: replica.self, term });
}

/**
 * Writes the leader's own replica record if it has none, as after bootstrapping a zone. True once the record exists, or
 * if none is needed.
 */
function isRecorded(replica: Replica): boolean {
  const { self, traits, machine } = replica;
  if (replica.leaving !== undefined || machine.view.get(replicaKey(self.replica)) !== undefined) {
    return true;
  }
  propose(replica, recordReplica(self, traits));
  return false;
}

/**
 * Writes one entry for each start of a replica, so that its record distinguishes the current incarnation from all
 * others.
 */
function recordIncarnations(replica: Replica): void {
  const { machine, self, lives } = replica;
  const lastContact = (id: ReplicaId): number | undefined =>
    id === self.replica ? self.life : lives.get(id);
  const changed = replicaRecords(machine.view).filter(({ replica: id, life }) => {
    const now = lastContact(id);
    return now !== undefined && now !== life;
  });
  for (const { replica: id } of changed.slice(0, INCARNATIONS_PER_CHECK)) {
    propose(replica, recordIncarnation(machine.view, id, lastContact(id)!));
  }
}

/** Checks the voters periodically, and proposes at most one configuration change at a time. */
export function considerVoters(replica: Replica, ctx: ReplicaContext): void {
  const nowMs = ctx.clock.monotonicMs();
  if (nowMs < replica.votersDueMs) return;
  replica.votersDueMs = nowMs + VOTER_CHECK_INTERVAL_MS;
  const status = replica.raft.status();
  const { conf } = status;
  if (status.role !== 'leader' || conf.votersOutgoing.length > 0 || !isRecorded(replica)) return;
  recordIncarnations(replica);
  const candidates = candidatesFrom(replica, status, nowMs);
  if (yieldLeadership(replica, ctx, status)) return;
  const limits = { ...voterLimits, maxMembers: replica.membersLimit };
  const change = selectVoters(conf, replica.self.replica, candidates, limits);
  if (change === undefined) return;
  const outcome = replica.raft.proposeConfChange({ transition: 'auto', steps: stepsOf(change) });
  if (outcome.accepted) {
    const { addLearners, promote, demote, remove } = change;
    ctx.log.info('changing the voters of the zone', {
      learners: addLearners.join(' '),
      promoted: promote.join(' '),
      demoted: demote.join(' '),
      removed: remove.join(' '),
    });
  }
}

/**
 * Call this with each change of the configuration. A leader that just gave its vote to another replica transfers its
 * leadership while it still leads, so that the zone need not wait for an election.
 */
export function votersChanged(replica: Replica): void {
  const { role, conf } = replica.raft.status();
  if (role !== 'leader' || conf.voters.includes(replica.self.replica)) return;
  const to = successor(replica);
  if (to !== undefined) replica.raft.transferLeader(to);
}

/** A witness, or a cordoned peer, leads only while no other can. True when it transfers its leadership. */
function yieldLeadership(replica: Replica, ctx: ReplicaContext, status: RaftStatus): boolean {
  // A full disk is handled in disk-full.ts, where the leader first waits for reports of other full disks.
  if (replica.leaving !== undefined || replica.diskSpace.isShort) return false;
  const { machine, self, voterWatch, raft } = replica;
  const record = replicaRecord(machine.view, self.replica);
  if (record === undefined) return false;
  const to = fitterThan(leaderCandidate(replica, status, record), otherVoters(replica, status));
  if (to === undefined || !voterWatch.mayYield(ctx.clock.monotonicMs())) return false;
  ctx.log.info('transferring leadership to a better-suited voter', { to: peerOf(replica, to) });
  return raft.transferLeader(to).accepted;
}

function candidatesFrom(replica: Replica, status: RaftStatus, nowMs: number): Candidate[] {
  const { voterWatch, machine } = replica;
  const records = replicaRecords(machine.view);
  const newest = new Map(records.map((record) => [record.peer, record.replica]));
  const candidates = records.map((record) => ({
    ...candidateOf(replica, status, record),
    domain: record.domain,
    superseded: newest.get(record.peer) !== record.replica,
  }));
  const steady = candidates.filter(({ alive, caughtUp }) => alive && caughtUp);
  voterWatch.observe(
    status.term,
    steady.map(({ id }) => id),
    nowMs,
  );
  return candidates.map((candidate) => ({
    ...candidate,
    steadyForMs: voterWatch.steadyForMs(candidate.id, nowMs),
  }));
}

/** What this leader knows about a replica. */
function candidateOf(
  replica: Replica,
  status: RaftStatus,
  { replica: id, ...record }: ReplicaRecord,
) {
  const isSelf = id === replica.self.replica;
  const match = replica.raft.follower(id)?.match ?? 0;
  const hasSpace = !replica.diskSpace.short.has(id);
  return {
    id,
    isWitness: record.isWitness === true,
    isWithdrawn: replica.isWithdrawn(record.peer),
    alive: isSelf || replica.health.isAlive(record.peer),
    deadForMs: isSelf ? 0 : replica.health.deadForMs(record.peer),
    hasRoom: hasSpace,
    // A replica with a full disk will fall behind.
    caughtUp: hasSpace && (isSelf || (match + CAUGHT_UP_ENTRIES > status.commit && match > 0)),
  };
}

const leaderCandidate = (
  replica: Replica,
  status: RaftStatus,
  record: ReplicaRecord,
): LeaderCandidate => ({
  ...candidateOf(replica, status, record),
  match: replica.raft.follower(record.replica)?.match ?? status.lastIndex,
});

/** The voters that could replace this leader, excluding voters that are leaving. */
function otherVoters(replica: Replica, status: RaftStatus): LeaderCandidate[] {
  const { machine, self } = replica;
  return status.conf.voters
    .filter((id) => id !== self.replica)
    .map((id) => replicaRecord(machine.view, id))
    .filter((record) => record !== undefined)
    .map((record) => leaderCandidate(replica, status, record));
}

function stepsOf({ addLearners, promote, demote, remove }: VoterChange): ConfStep[] {
  const steps = (type: ConfStep['type'], ids: readonly number[]): ConfStep[] =>
    ids.map((id) => ({ type, id }));
  return [
    ...steps('add-learner', [...addLearners, ...demote]),
    ...steps('add-voter', promote),
    ...steps('remove', remove),
  ];
}

/** The best successor of this leader. */
export const successor = (replica: Replica): number | undefined =>
  heirAmong(otherVoters(replica, replica.raft.status()));

/** The best successor among the voters that have all committed entries on their disks. */
export function durableSuccessor(replica: Replica): number | undefined {
  const status = replica.raft.status();
  return heirAmong(otherVoters(replica, status).filter(({ match }) => match >= status.commit));
}
