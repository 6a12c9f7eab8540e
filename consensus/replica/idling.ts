// Lets the replicas of an idle zone sleep between heartbeats, because each wake-up costs CPU time.
//
//   awake: a tick every 100 ms --a second without work--> asleep: one wake-up for each idle heartbeat
//     ^-- any work, a suspicion of the mesh, a missing heartbeat or a missing reply --'
//
// The leader marks its heartbeats as idle, which announces the longer interval. Followers then hold Raft's clock until
// the next heartbeat is due, so a leader may be just as late as in a busy zone. No safety rule depends on these times.

import { untilSharedWakeup, type Clock } from '../../runtime/index.ts';
import type { RemoteMessage, WireMessage } from './protocol.ts';
import type { Idling, Replica, ReplicaMessage } from './replica.ts';
import { leadingPeer } from './routes.ts';
import { IDLE_AFTER_TICKS, IDLE_HEARTBEAT_TICKS, raftTiming, TICK_MS } from './timing.ts';

/** An idle heartbeat counts as missing after this many ticks. */
const OVERDUE_TICKS = IDLE_HEARTBEAT_TICKS + 1;

const IDLE_TRAFFIC: ReadonlySet<WireMessage['type']> = new Set([
  'heartbeat',
  'heartbeat-reply',
  'read-index',
  'read-index-reply',
]);

export const createIdling = (nowMs: number): Idling => ({
  quietTicks: 0,
  isAsleep: false,
  tickedAtMs: nowMs,
  heartbeatAtMs: undefined,
});

/** False for the messages that continue in an idle zone: heartbeats, quorum rounds and renewals of leases. */
export function isWork(message: ReplicaMessage): boolean {
  switch (message.type) {
    case 'tick':
    case 'keep-lease':
    case 'renewals-due':
    case 'renew':
    case 'renew-all':
    case 'renewals-answered':
      return false;
    case 'raft':
      return !message.messages.every(({ type }) => IDLE_TRAFFIC.has(type));
    default:
      return true;
  }
}

/** Records the interval that a heartbeat announces. True if the replica should tick now, to set its timer again. */
export function noteHeartbeat(
  { idling, raft }: Replica,
  { from, messages, isIdle }: Extract<RemoteMessage, { type: 'raft' }>,
  nowMs: number,
): boolean {
  if (isIdle !== true && idling.heartbeatAtMs === undefined) return false;
  if (!messages.some(({ type }) => type === 'heartbeat') || raft.status().leader !== from.replica)
    return false;
  idling.heartbeatAtMs = isIdle === true ? nowMs : undefined;
  return isIdle === true || idling.isAsleep;
}

/** The ticks since the last one. The time for which the process was paused does not count. */
export const elapsedTicks = ({ idling }: Replica, nowMs: number): number =>
  idling.isAsleep ? Math.min(OVERDUE_TICKS, Math.round((nowMs - idling.tickedAtMs) / TICK_MS)) : 1;

/** Advances Raft's clock, decides whether the replica sleeps, and returns the delay until its next tick. */
export function advanceRaft(replica: Replica, clock: Clock): number {
  const nowMs = clock.monotonicMs();
  const { idling, raft } = replica;
  idling.quietTicks += 1;
  idling.tickedAtMs = nowMs;
  if (raft.status().role === 'leader') {
    idling.heartbeatAtMs = undefined;
    idling.isAsleep = hasNoWork(replica) && isZoneIdle(replica);
    if (idling.isAsleep) raft.tickIdle();
    else raft.tick();
    return idling.isAsleep ? untilSharedWakeup(clock, IDLE_HEARTBEAT_TICKS * TICK_MS) : TICK_MS;
  }
  tickFollower(replica, nowMs);
  const { heartbeatAtMs } = idling;
  idling.isAsleep = heartbeatAtMs !== undefined && hasNoWork(replica);
  return idling.isAsleep ? heartbeatAtMs! + OVERDUE_TICKS * TICK_MS - nowMs : TICK_MS;
}

/** After an idle heartbeat, Raft's clock stops at the usual heartbeat interval until there is a reason for doubt. */
function tickFollower(replica: Replica, nowMs: number): void {
  const { idling, raft, health, pending } = replica;
  if (idling.heartbeatAtMs === undefined) return raft.tick();
  const silentTicks = Math.round((nowMs - idling.heartbeatAtMs) / TICK_MS);
  const leader = leadingPeer(replica);
  const isInDoubt =
    silentTicks >= OVERDUE_TICKS ||
    pending.size() > 0 ||
    leader === undefined ||
    !health.isAlive(leader);
  if (isInDoubt) idling.heartbeatAtMs = undefined;
  const counted = Math.min(silentTicks, raftTiming.heartbeatTicks + Number(isInDoubt));
  for (let done = raft.status().ticksSinceContact; done < counted; done++) raft.tick();
}

/** Whether nothing on this replica has a timeout or a retry that needs the ticks. */
function hasNoWork(replica: Replica): boolean {
  const { idling, pending, diskWatch, diskSpace, unwrittenCommit, leaving, lagMs } = replica;
  if (idling.quietTicks < IDLE_AFTER_TICKS || lagMs > 0 || leaving !== undefined) return false;
  return (
    pending.size() === 0 &&
    unwrittenCommit === undefined &&
    !diskWatch.isWriting() &&
    !diskSpace.isShort
  );
}

/** Whether a quorum has answered the last heartbeat, and every member has the whole log. */
function isZoneIdle({ raft }: Replica): boolean {
  const { ticksSinceContact, commit, lastIndex, transferee } = raft.status();
  if (ticksSinceContact > 0 || commit < lastIndex || transferee !== 0) return false;
  return [...raft.followers().values()].every(({ match }) => match === lastIndex);
}
