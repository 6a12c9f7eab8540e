// How the leader accepts commands into the Raft log: it must know their version, and the zone's write guard must allow
// them.
//
//   own writes, hand-overs --> has this leader applied all that was agreed by now? --> known? --> guard --> an entry
//                                 no: they wait until it has                             \          \-> refused
//
// Writes are checked against this replica's data, which may be old. A new leader may be behind its predecessor until it
// has applied the first entry of its own term, and behind its followers while its disk is slower than theirs. If it
// checked writes then, one could pass by a right that was already revoked.

import { asSkeinError, SkeinError } from '../../runtime/index.ts';
import { readAhead } from '../store/command.ts';
import { refuseCommand } from '../store/command-header.ts';
import type { Operation, Transaction } from '../store/store.ts';
import { refusalForMemory } from './memory.ts';
import type { HandedWrite, Sender } from './protocol.ts';
import { REFUSAL_TEXT_LIMIT } from './replica-protocol.ts';
import type { Replica, ReplicaContext, HandOver, Briefing, ProposalGuard } from './replica.ts';

/** The most bytes of writes that wait until this leader has applied all entries; further ones must be sent again. */
const WAITING_LIMIT_BYTES = 16 * 1024 * 1024;

export const createBriefing = (): Briefing => ({ termBegins: 0, waiting: [], waitingBytes: 0 });

const bytesOf = ({ writes }: HandOver): number =>
  writes.reduce((sum, { command }) => sum + command.length, 0);

/** Called when this replica has just become the leader, or no longer is. */
export function leadershipChanged(replica: Replica, isLeader: boolean, ctx: ReplicaContext): void {
  const { lastIndex } = replica.raft.status();
  replica.briefing.termBegins = lastIndex;
  if (!isLeader) takeWaiting(replica, Number.POSITIVE_INFINITY, ctx);
}

/** Passes to the write guard the writes that waited for the leader to apply entries up to `applied`. */
export function takeWaiting(replica: Replica, applied: number, ctx: ReplicaContext): void {
  const { briefing } = replica;
  while (briefing.waiting.length > 0 && briefing.waiting[0]!.awaits <= applied) {
    const handOver = briefing.waiting.shift()!;
    briefing.waitingBytes -= bytesOf(handOver);
    guardAndPropose(replica, handOver, ctx);
  }
}

/** Proposes writes of this peer or another, as the leader. */
export function proposeFor(replica: Replica, handOver: HandOver, ctx: ReplicaContext): void {
  const { briefing, judge, raft } = replica;
  const { role, commit, applied } = raft.status();
  const awaits = Math.max(commit, briefing.termBegins);
  const mustWait = role === 'leader' && judge !== undefined && applied < awaits;
  if (!mustWait) return guardAndPropose(replica, handOver, ctx);
  const bytes = bytesOf(handOver);
  if (briefing.waitingBytes + bytes > WAITING_LIMIT_BYTES) {
    return notTaken(replica, handOver.from, handOver.writes);
  }
  briefing.waitingBytes += bytes;
  briefing.waiting.push({ ...handOver, awaits });
}

/**
 * Other peers may run another version. Their unknown commands must not become entries, since that could stop the zone.
 */
function guardAndPropose(replica: Replica, { from, writes }: HandOver, ctx: ReplicaContext): void {
  const known: HandedWrite[] = [];
  for (const write of writes) {
    const error = refuseCommand(write.command);
    if (error === undefined) known.push(write);
    else refuse(replica, from, [write], error);
  }
  const isLeader = replica.raft.status().role === 'leader';
  propose(replica, from, isLeader ? allowedWrites(replica, from, known, ctx) : known);
}

/** Returns the writes that may be proposed, and sends a refusal for each other write. */
function allowedWrites(
  replica: Replica,
  from: Sender,
  writes: readonly HandedWrite[],
  ctx: ReplicaContext,
): readonly HandedWrite[] {
  const { judge } = replica;
  if (judge === undefined) return writes;
  return writes.filter((write) => {
    const error = guardWrite(replica, judge, from, write, ctx);
    if (error !== undefined) refuse(replica, from, [write], error);
    return error === undefined;
  });
}

function guardWrite(
  replica: Replica,
  guard: ProposalGuard,
  { peer }: Sender,
  { command: bytes, onBehalfOf }: HandedWrite,
  ctx: ReplicaContext,
): SkeinError | undefined {
  try {
    const transaction = transactionIn(replica, bytes);
    if (transaction instanceof SkeinError || transaction === undefined) return transaction;
    const full = refusalForMemory(replica, transaction);
    if (full !== undefined) return full;
    return guard({ peer, isOwn: peer === replica.self.peer, onBehalfOf, transaction });
  } catch (error) {
    // A peer must not crash the leader by a write that the check did not foresee.
    const { message } = asSkeinError(error);
    ctx.log.error('the write guard failed to check a write', { peer, why: message });
    return new SkeinError(
      'invalid',
      `the leader of the zone cannot validate this write: ${message}`,
    );
  }
}

/** A command's effect on keys, as a transaction; undefined if it changes no keys. Throws for a malformed command. */
function transactionIn(replica: Replica, bytes: Uint8Array): Transaction | SkeinError | undefined {
  const { command } = readAhead(bytes);
  switch (command.type) {
    case 'transaction':
      return command.transaction;
    case 'end-lease': {
      const keys = replica.machine.keysOfLease(command.id);
      const success = keys.map((key): Operation => ({ type: 'delete', key }));
      return success.length === 0 ? undefined : { compare: [], success };
    }
    case 'compact':
      return new SkeinError('forbidden', 'only the leader of the zone may compact revisions');
    default:
      return undefined;
  }
}

function propose(replica: Replica, from: Sender, writes: readonly HandedWrite[]): void {
  if (writes.length === 0) return;
  const { refusal } = replica.diskSpace;
  if (replica.wasLeader && refusal !== undefined) return refuse(replica, from, writes, refusal);
  const outcome = replica.raft.propose(writes.map(({ command }) => command));
  if (!outcome.accepted) notTaken(replica, from, writes);
}

function notTaken(replica: Replica, from: Sender, writes: readonly HandedWrite[]): void {
  const sequences = writes.map(({ sequence }) => sequence);
  if (from.replica === replica.self.replica) replica.pending.notTaken(sequences);
  else replica.replicaAt(from.peer).tell({ type: 'not-taken', from: replica.self, sequences });
}

/** Refuses these writes permanently: none is proposed, and a retry would get the same answer. */
function refuse(
  replica: Replica,
  from: Sender,
  writes: readonly HandedWrite[],
  error: SkeinError,
): void {
  const sequences = writes.map(({ sequence }) => sequence);
  if (from.replica === replica.self.replica) return replica.pending.refused(sequences, error);
  const { code, message, details } = error;
  const reason = String(details['reason'] ?? '');
  const refused = {
    type: 'refused',
    from: replica.self,
    sequences,
    code,
    message: message.slice(0, REFUSAL_TEXT_LIMIT),
    reason,
  } as const;
  replica.replicaAt(from.peer).tell(refused);
}
