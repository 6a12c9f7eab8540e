// The state of one Raft replica, and the transitions that all roles share.

import { assert, type Random } from '../../runtime/index.ts';
import { isVoter } from './conf-change/draft.ts';
import type { RaftConfig } from './config.ts';
import type { Message } from './messages.ts';
import type { Progress } from './progress.ts';
import { lastIndex, termAt, type RaftLog } from './raft-log.ts';
import type { ReadState, Role, SoftState } from './ready.ts';
import type { Rules } from './rules.ts';
import type { ConfState, Entry, HardState, ReplicaId, SnapshotMeta } from './types.ts';

interface WaitingRead {
  /** The replica that asked; the leader itself for its own reads. */
  readonly from: ReplicaId;
  readonly contexts: readonly number[];
  /** The commit index when the read arrived. */
  readonly index: number;
  /** The heartbeat round that confirms the read, which must start after the read arrived. */
  readonly round: number;
}

export interface ReadQueue {
  /** The newest round sent with heartbeats; 0 before the first. */
  round: number;
  /** Sorted by round. */
  waiting: WaitingRead[];
  /** The newest round that each member has echoed. */
  acked: Map<ReplicaId, number>;
  /** Whether reads arrived since the last round started. */
  isRoundDue: boolean;
  /** A follower's own reads, which are sent to its leader in one message. */
  forward: number[];
  /** The number of waiting contexts. */
  size: number;
}

/** A write that the shell was given and has not reported as durable. */
export interface Batch {
  readonly token: number;
  readonly mustSync: boolean;
  /** The commit index that this write stores. */
  readonly commit: number;
  readonly snapshot: SnapshotMeta | undefined;
  /** Messages that may be sent once this write is durable. */
  readonly held: Message[];
}

/** How far the log is committed, handed out to be applied, and applied. applied <= handed <= commit <= lastIndex. */
export interface ApplyState {
  commit: number;
  handed: number;
  applied: number;
  /** The highest commit index that is surely on disk. */
  durable: number;
  /** Bytes that are handed out and not reported as applied. */
  bytes: number;
  /** Config entries that are handed out and not yet passed to applyConfChange. */
  confs: Entry[];
}

export interface RaftCore {
  readonly config: RaftConfig;
  readonly random: Random;
  readonly rules: Rules;

  term: number;
  /** The candidate that this replica voted for in `term`; 0 for none. */
  vote: ReplicaId;
  role: Role;
  leader: ReplicaId;
  conf: ConfState;
  readonly log: RaftLog;
  readonly apply: ApplyState;

  /** The newest durable snapshot, which is sent to followers that need compacted entries. */
  snapshot: SnapshotMeta | undefined;
  /** A received snapshot that the shell has not installed yet; nothing is applied meanwhile. */
  pendingSnapshot: SnapshotMeta | undefined;

  /** Ticks since this replica was created; only differences have a meaning. */
  now: number;
  electionElapsed: number;
  heartbeatElapsed: number;
  /** Random in [electionTicks, 2 * electionTicks) after each change of role; shorter while the leader is suspected. */
  electionTimeout: number;
  /** How many more campaigns start early because the leader is suspected; reset to 0 by any message from the leader. */
  hurriedCampaigns: number;
  /** The leader that the failure detector suspected. */
  suspectedLeader: ReplicaId;
  /** The tick at which the last message from a leader arrived. */
  leaderContact: number;
  /** This replica would be a poor leader, so it lets others campaign first. */
  isReluctant: boolean;
  /** Multiplies the election timeout while replicas lag; 1 otherwise. Safety does not depend on it. */
  timeoutFactor: number;

  /** The answers to a candidate's campaign. */
  votes: Map<ReplicaId, boolean>;
  /** A leader's view of all members, itself included, sorted by id; empty in other roles. */
  progress: Map<ReplicaId, Progress>;
  /** No change of the configuration is proposed before this index is applied. */
  pendingConfIndex: number;
  /** Bytes of entries in a leader's log that are not applied yet. */
  unappliedBytes: number;
  transfer: { readonly to: ReplicaId; elapsed: number } | undefined;
  /** Whether a leader may have something to send to all. Checked once per Ready, so that much is sent together. */
  isSendDue: boolean;
  /** The followers that may have something due because they responded, while nothing changed for the others. */
  readonly dueFollowers: Set<ReplicaId>;
  readonly reads: ReadQueue;

  outbox: Message[];
  /** Messages that wait for the next write. */
  held: Message[];
  batches: Batch[];
  lastToken: number;
  readStates: ReadState[];
  refusedReads: number[];
  shownHardState: HardState;
  shownSoftState: SoftState;
}

/** Sends a message, or holds it until everything before it is on disk. */
export function send(core: RaftCore, message: Message): void {
  // Messages to itself, such as its own vote, always wait for the disk.
  const waits = message.to === core.config.id || core.rules.waitsForDisk(message.type);
  if (waits) core.held.push(message);
  else core.outbox.push(message);
}

/** The commit index and its term, which election messages carry besides votes. */
export function knownCommit(core: RaftCore): {
  readonly commit: number;
  readonly commitTerm: number;
} {
  const { commit } = core.apply;
  return { commit, commitTerm: termAt(core.log, commit) ?? 0 };
}

/**
 * Handles another replica's report that an entry is committed. If this log has that entry, the commit index advances to
 * it.
 */
export function learnCommit(core: RaftCore, commit: number, commitTerm: number): void {
  if (core.role === 'leader' || commitTerm === 0) return;
  if (termAt(core.log, commit) === commitTerm) commitTo(core, commit);
}

/** The header of a message in the current term. */
export function envelope(
  core: RaftCore,
  to: ReplicaId,
): { readonly from: ReplicaId; readonly to: ReplicaId; readonly term: number } {
  return { from: core.config.id, to, term: core.term };
}

/** Raises the commit index; it never falls. */
export function commitTo(core: RaftCore, index: number): void {
  if (index <= core.apply.commit) return;
  assert(
    index <= lastIndex(core.log),
    `commit ${index} is beyond the end ${lastIndex(core.log)}: acknowledged entries were lost`,
  );
  core.apply.commit = index;
}

/** Voters that suspect a leader together campaign one after the other, this many ticks apart, to avoid split votes. */
const TURN_TICKS = 3;

/** The election timeout while a leader is suspected. The voters take turns, beginning with the one after that leader. */
function hurriedTimeout({ conf, config, random, suspectedLeader }: RaftCore): number {
  const others = [...new Set([...conf.voters, ...conf.votersOutgoing])]
    .filter((id) => id !== suspectedLeader)
    .sort((a, b) => Number(a < suspectedLeader) - Number(b < suspectedLeader) || a - b);
  const turn = Math.max(0, others.indexOf(config.id));
  return Math.min(1 + turn * TURN_TICKS, config.electionTicks) + random.integer(2);
}

/** Chooses a new random election timeout. */
export function drawElectionTimeout(core: RaftCore): void {
  const { electionTicks } = core.config;
  core.electionElapsed = 0;
  core.electionTimeout =
    core.hurriedCampaigns > 0
      ? hurriedTimeout(core)
      : electionTicks + core.random.integer(electionTicks);
}

/** The shortest election timeout at present, in ticks. */
export const currentElectionTicks = ({ config, timeoutFactor }: RaftCore): number =>
  config.electionTicks * timeoutFactor;

/** Whether this replica may campaign: it is a voter in its own configuration, and its state machine is complete. */
export function isPromotable(core: RaftCore): boolean {
  return isVoter(core.conf, core.config.id) && core.pendingSnapshot === undefined;
}
