// The Raft leader role: becoming leader, ticks, and handling followers' responses.

import { assert } from '../../runtime/index.ts';
import { membersOf } from './conf-change/draft.ts';
import { becomeFollower, resetRole, ticksSinceQuorum } from './roles.ts';
import { currentElectionTicks, type RaftCore } from './core.ts';
import { proposeAutoLeave } from './membership.ts';
import type { Message } from './messages.ts';
import { createProgress, snapshotDelivered, snapshotFailed } from './progress.ts';
import { bytesOf, lastIndex } from './raft-log.ts';
import { startPatientRound, stepReadRequest } from './read-index.ts';
import {
  acknowledgeOwnDisk,
  appendAsLeader,
  broadcastHeartbeat,
  sendHeartbeats,
  stepAccepted,
  stepHeartbeatReply,
  stepRejected,
} from './replication.ts';
import { tickTransfer } from './transfer.ts';
import type { ReplicaId } from './types.ts';

export function becomeLeader(core: RaftCore): void {
  assert(core.role === 'candidate', `a ${core.role} cannot become leader`);
  core.hurriedCampaigns = 0;
  resetRole(core, core.term);
  core.role = 'leader';
  core.leader = core.config.id;
  const next = lastIndex(core.log) + 1;
  for (const id of membersOf(core.conf)) {
    core.progress.set(id, createProgress(core.config, next, core.now));
  }
  const { entries, compacted } = core.log;
  core.unappliedBytes = bytesOf(entries.slice(core.apply.applied - compacted.index));
  if (core.rules.appendsNoop) appendAsLeader(core, 'normal', [new Uint8Array(0)]);
  // The log may contain a change of the configuration. No other is proposed before everything in it, and an entry of
  // this term, is applied.
  core.pendingConfIndex = lastIndex(core.log);
  core.isSendDue = true;
  acknowledgeOwnDisk(core);
}

export function tickLeader(core: RaftCore): void {
  if (ticksSinceQuorum(core) >= currentElectionTicks(core)) {
    // A leader that is cut off steps down, at the latest when others may elect a successor.
    becomeFollower(core, core.term, 0);
    return;
  }
  if (core.transfer !== undefined) {
    tickTransfer(core);
    if (core.transfer === undefined) proposeAutoLeave(core);
  }
  core.heartbeatElapsed++;
  if (core.heartbeatElapsed < core.config.heartbeatTicks) return;
  core.heartbeatElapsed = 0;
  startPatientRound(core);
  broadcastHeartbeat(core);
}

export function tickIdleLeader(core: RaftCore): void {
  assert(core.role === 'leader', `a ${core.role} sends no heartbeats`);
  core.now += core.config.heartbeatTicks;
  core.heartbeatElapsed = 0;
  startPatientRound(core);
  sendHeartbeats(core, () => true);
}

type ToLeader = 'append-accepted' | 'append-rejected' | 'heartbeat-reply' | 'read-index';

/** Handles messages from followers in the current term. */
export function stepLeader(core: RaftCore, message: Extract<Message, { type: ToLeader }>): void {
  if (message.type === 'read-index') return stepReadRequest(core, message);
  const progress = core.progress.get(message.from);
  // A removed member may still send messages for a while.
  if (progress === undefined) return;
  if (message.type === 'append-accepted') stepAccepted(core, message, progress);
  else if (message.type === 'append-rejected') stepRejected(core, message, progress);
  else stepHeartbeatReply(core, message, progress);
}

/** Records how the transfer of the snapshot to `id` ended. */
export function reportSnapshot(core: RaftCore, id: ReplicaId, isDelivered: boolean): void {
  const progress = core.progress.get(id);
  if (progress?.state !== 'snapshot') return;
  if (isDelivered) snapshotDelivered(progress);
  else snapshotFailed(progress);
}
