// How a follower handles its leader's messages (paper section 5.3).

import { assert } from '../../runtime/index.ts';
import { commitTo, drawElectionTimeout, envelope, send, type RaftCore } from './core.ts';
import { becomeFollower } from './roles.ts';
import { campaign } from './election.ts';
import { switchConf } from './membership.ts';
import type { Append, CommitNotice, Heartbeat, InstallSnapshot } from './messages.ts';
import { appendToLog, findConflictByTerm, lastIndex, restoreLog, termAt } from './raft-log.ts';
import type { Entry, SnapshotMeta } from './types.ts';

/** There is a leader in this term: follow it. */
function follow(
  core: RaftCore,
  message: Append | CommitNotice | Heartbeat | InstallSnapshot,
): void {
  // The leader is alive, so there is no need for an early campaign.
  const wasHurried = core.hurriedCampaigns > 0;
  core.hurriedCampaigns = 0;
  if (core.role !== 'follower') becomeFollower(core, core.term, message.from);
  else if (wasHurried) drawElectionTimeout(core);
  core.electionElapsed = 0;
  core.leader = message.from;
  core.leaderContact = core.now;
}

export function stepAppend(core: RaftCore, message: Append): void {
  follow(core, message);
  const { commit } = core.apply;
  if (message.prevIndex < commit) return accept(core, message, commit);
  if (termAt(core.log, message.prevIndex) !== message.prevTerm) return reject(core, message);
  accept(core, message, appendMatching(core, message));
}

/** Appends entries whose predecessor is in this log, and commits what it may. Returns the index of the last one. */
export function appendMatching(core: RaftCore, message: Append): number {
  const { commit } = core.apply;
  const fresh = firstConflict(core, message.entries);
  if (fresh !== undefined) {
    assert(
      fresh > commit,
      `replica ${message.from} overwrites entry ${fresh}, committed up to ${commit}`,
    );
    appendToLog(core.log, message.entries.slice(fresh - message.prevIndex - 1));
  }
  const last = message.prevIndex + message.entries.length;
  // After `last` this log may contain another leader's entries.
  commitTo(core, Math.min(message.commit, last));
  return last;
}

export function stepCommit(core: RaftCore, message: CommitNotice): void {
  follow(core, message);
  if (termAt(core.log, message.prevIndex) !== message.prevTerm) return;
  // After `prevIndex` this log may contain another leader's entries.
  commitTo(core, Math.min(message.commit, message.prevIndex));
}

/** The first of `entries` that is missing in this log, or has another term there. */
function firstConflict(core: RaftCore, entries: readonly Entry[]): number | undefined {
  for (const entry of entries) {
    const ours = termAt(core.log, entry.index);
    if (ours === undefined || core.rules.isConflict(ours, entry.term)) return entry.index;
  }
  return undefined;
}

function accept(core: RaftCore, message: Append | InstallSnapshot, index: number): void {
  send(core, { ...envelope(core, message.from), type: 'append-accepted', index });
}

/** Names an index where the logs may agree, so that the leader need not go back entry by entry. */
function reject(core: RaftCore, message: Append): void {
  const from = Math.min(message.prevIndex, lastIndex(core.log));
  const hint = findConflictByTerm(core.log, from, message.prevTerm);
  send(core, {
    ...envelope(core, message.from),
    type: 'append-rejected',
    prevIndex: message.prevIndex,
    hintIndex: hint.index,
    hintTerm: hint.term,
  });
}

export function stepHeartbeat(core: RaftCore, message: Heartbeat): void {
  follow(core, message);
  commitTo(core, message.commit);
  const { readRound } = message;
  send(core, { ...envelope(core, message.from), type: 'heartbeat-reply', readRound });
}

/**
 * Handles a snapshot whose data the shell has received. If it contains nothing new, the answer is the commit index.
 * Otherwise the Ready asks the shell to install it, and the answer waits for that.
 */
export function stepInstallSnapshot(core: RaftCore, message: InstallSnapshot): void {
  follow(core, message);
  takeSnapshot(core, message.meta);
  accept(core, message, core.apply.commit);
}

/** Advances the commit index to the snapshot's, and replaces the log with the snapshot if necessary. */
export function takeSnapshot(core: RaftCore, meta: SnapshotMeta): void {
  if (meta.index <= core.apply.commit) return;
  // If the log already has every entry that the snapshot covers, only the commit index must advance.
  if (termAt(core.log, meta.index) === meta.term) return commitTo(core, meta.index);
  restoreLog(core.log, meta);
  core.apply.commit = meta.index;
  core.apply.handed = meta.index;
  core.apply.confs = [];
  core.pendingSnapshot = meta;
  switchConf(core, meta.conf, []);
}

/** The leader transfers its leadership: campaign without a pre-vote, since this is no disturbance. */
export function stepTimeoutNow(core: RaftCore): void {
  if (core.role === 'follower') campaign(core, 'transfer');
}
