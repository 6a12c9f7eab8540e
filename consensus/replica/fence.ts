// Carries out what `fencing.ts` decides: ignores fenced senders, and stops this replica when it is fenced itself.
//
//   acting --newer epoch, proof of a rollback, removed--> fenced: acts no more --marked on disk--> stopped
//                                                             next start: old log set aside, blank one, new id --> joins

import { SkeinError } from '../../runtime/index.ts';
import { formatEpoch } from './epoch.ts';
import { isIncarnationCredible, decideEpoch, provesLoss } from './fencing.ts';
import { giveDirections } from './directions.ts';
import type { Fenced, Sender, WireMessage } from './protocol.ts';
import { replicaRecord, replicaRecords } from './replica-records.ts';
import type { Replica, ReplicaContext } from './replica.ts';
import { peersInTurn } from './routes.ts';
import { SEEK_AFTER_TICKS } from './timing.ts';

/** How many peers a replica without a leader queries at once; the next round queries other peers. */
const SOUGHT_AT_ONCE = 5;

/** This replica is fenced; its peer must restart and join as a new one. */
function fencedError(why: string): SkeinError {
  const sentence = `${why}; when this peer restarts, it sets its Raft log aside and joins as a new replica`;
  return new SkeinError('stopped', sentence, { reason: 'fenced' });
}

/**
 * Whether the error means that the replica is fenced. Unlike other failures, a fenced replica recovers when its peer
 * restarts.
 */
export function isFenced(error: unknown): boolean {
  return error instanceof SkeinError && error.details['reason'] === 'fenced';
}

/**
 * Fences this replica: it stops acting at once, and exits once the fence is on disk, so that a crash cannot undo it.
 */
function fence(
  replica: Replica,
  ctx: ReplicaContext,
  why: string,
  isAgreed: () => Promise<void> = () => Promise.resolve(),
): void {
  if (replica.fenced !== undefined) return;
  replica.fenced = why;
  ctx.log.warn('this replica is fenced; its peer will rejoin as a new replica', { why });
  ctx.run(
    () => isAgreed().then(() => replica.markLog(why)),
    (outcome) => ({ type: 'broken', error: outcome.ok ? fencedError(why) : outcome.error }),
  );
}

/**
 * The only voter is not fenced after a rollback: the zone could not continue without it, and only a person may decide
 * that.
 */
function rolledBack(replica: Replica, ctx: ReplicaContext, what: string): void {
  const { voters, votersOutgoing } = replica.raft.status().conf;
  const isOnly = voters.length === 1 && votersOutgoing.length === 0;
  const why = `this replica's directory is an old copy: ${what}`;
  // Two peers with the same identity each look rolled back to the other. In that case one peer exits, and no log is
  // discarded.
  if (!isOnly || voters[0] !== replica.self.replica) {
    return fence(replica, ctx, why, replica.beforeSetAside);
  }
  throw new SkeinError(
    'corrupt',
    `${why}, and it is the only voter of its zone: run \`skein recover --dry-run\` here and on the other peers, ` +
      'and `skein recover` on the one with the newest Raft log',
  );
}

/** Whether to handle a message from `from`. Answers it or fences this replica if necessary. */
export function admitSender(replica: Replica, from: Sender, ctx: ReplicaContext): boolean {
  if (replica.fenced !== undefined) return false;
  if (!livesThere(replica, from)) {
    ctx.log.debug('rejected a Raft message: its replica is registered on another peer', {
      ...from,
    });
    return false;
  }
  if (from.epoch !== replica.self.epoch && !isOfEpoch(replica, from, ctx)) return false;
  if (replica.lives.get(from.replica) === from.life) return true;
  const recorded = replicaRecord(replica.machine.view, from.replica)?.life;
  if (!isIncarnationCredible(recorded, from.life)) {
    tellFenced(replica, from, 'rolled-back');
    return false;
  }
  replica.lives.set(from.replica, from.life);
  return true;
}

/** The message is known to come from `from.peer`; the log says which replica belongs to that peer. */
function livesThere(replica: Replica, { replica: id, peer, life }: Sender): boolean {
  // A known sender need not be looked up again: these maps are cleared with each change of a record.
  if (replica.lives.get(id) === life && replica.routes.get(id) === peer) return true;
  if (id === replica.self.replica) return peer === replica.self.peer;
  const recorded = replicaRecord(replica.machine.view, id)?.peer;
  return recorded === undefined || recorded === peer;
}

function isOfEpoch(replica: Replica, from: Sender, ctx: ReplicaContext): boolean {
  const { self } = replica;
  const holdsNothing = replica.raft.status().conf.voters.length === 0;
  const verdict = decideEpoch(self.epoch, from.epoch, holdsNothing);
  if (verdict === 'answer') tellFenced(replica, from, 'epoch');
  if (verdict === 'adopt') replica.self = { ...self, epoch: from.epoch };
  if (verdict === 'stop') {
    const own = formatEpoch(self.epoch);
    const newer = formatEpoch(from.epoch);
    fence(
      replica,
      ctx,
      `the zone was recovered without this replica: epoch ${newer} supersedes ${own}`,
    );
  }
  return verdict === 'act' || verdict === 'adopt';
}

function tellFenced(replica: Replica, to: Sender, why: Fenced['why']): void {
  replica.replicaAt(to.peer).tell({
    type: 'fenced',
    from: replica.self,
    replica: to.replica,
    life: to.life,
    why,
    term: replica.raft.status().term,
  });
}

/** Handles another replica's message that this replica is fenced. A message for an earlier incarnation is ignored. */
export function fencedByOther(replica: Replica, message: Fenced, ctx: ReplicaContext): void {
  const { self } = replica;
  if (message.replica !== self.replica || message.life !== self.life) return;
  switch (message.why) {
    case 'rolled-back':
      return rolledBack(replica, ctx, 'the zone has seen a later start of this replica');
    case 'removed':
      // A deposed leader may not know yet that this replica has joined.
      if (message.term < replica.raft.status().term) return;
      return fence(replica, ctx, 'this replica was removed from the zone');
    case 'epoch':
      // The sender's epoch is not newer than this replica's.
      return;
  }
}

/**
 * Whether a leader's heartbeat commits an index that this replica acknowledged but no longer has, which proves that it
 * lost data.
 */
export function isLossProven(replica: Replica, message: WireMessage, ctx: ReplicaContext): boolean {
  if (message.type !== 'heartbeat') return false;
  const status = replica.raft.status();
  if (!provesLoss(message, status)) return false;
  const { lastIndex } = status;
  rolledBack(replica, ctx, `it ends at entry ${lastIndex} and had acknowledged ${message.commit}`);
  return true;
}

/** Call this when a replica's record changes: everything that was cached about the replicas is dropped. */
export function recordsChanged(replica: Replica, ctx: ReplicaContext): void {
  replica.roster = undefined;
  replica.lives.clear();
  const { self, machine } = replica;
  const recorded = replicaRecord(machine.view, self.replica)?.life;
  if (isIncarnationCredible(recorded, self.life)) return;
  rolledBack(replica, ctx, 'the Raft log records a later start of this replica');
}

/**
 * After a long time without a leader, queries the zone's peers in turn, since the zone may have continued without this
 * replica.
 */
export function seekLeader(replica: Replica, nowMs: number): void {
  if (replica.leaving !== undefined || replica.hasLeft) return;
  const { role, ticksSinceContact } = replica.raft.status();
  if (role === 'leader' || ticksSinceContact < SEEK_AFTER_TICKS) return;
  replica.askedAtMs = nowMs;
  for (const peer of peersInTurn(replica, SOUGHT_AT_ONCE)) {
    replica.replicaAt(peer).tell({ type: 'seek', from: replica.self });
  }
}

/** Only a leader that has applied an entry of its own term knows all members of the zone. */
export function seekAsked(replica: Replica, from: Sender): void {
  const { role, term, applied, conf } = replica.raft.status();
  if (role !== 'leader' || replica.raft.termAt(applied) !== term) return;
  const { voters, votersOutgoing, learners, learnersNext } = conf;
  if ([...voters, ...votersOutgoing, ...learners, ...learnersNext].includes(from.replica)) return;
  const records = replicaRecords(replica.machine.view);
  const newest = records.filter(({ peer }) => peer === from.peer).at(-1);
  if (newest?.replica !== from.replica) return tellFenced(replica, from, 'removed');
  // An observer that was away for long may know none of the present members.
  giveDirections(replica, from);
}
