// One Raft replica as a pure state machine: messages and ticks in, a Ready out. No clock, no disk, no network.
//
// Roles (election.ts):      [ follower ] -> [ pre-candidate ] -> [ candidate ] -> [ leader ]
//                                 ^________________|__________________|_______________|
//
// The shell runs one loop, after every input or handful of inputs:
//
//      tick, step, propose, readIndex, ...                 persisted(token)          applied(index)
//                    |                                          ^                        ^
//                    v                                          |                        |
//        while hasReady(): ready() --+-- messages -----> network, at once, beside the disk
//                                    +-- persist ------> disk, in order of tokens, each as one unit
//                                    +-- committed ----> state machine, in order
//                                    +-- reads --------> serve once applied(index) has been reached
//
// The answers that promise durability (votes, requests for votes, acknowledged appends) are not in
// the Ready of the write they depend on: they stay inside until `persisted` says that the disk has
// it, and come out with the next Ready. The leader's own vote and acknowledgement take the same
// way, so a lone voter commits nothing its disk does not have.
//
// What the shell owes:
//   1. Writes are carried out in order, each whole or not at all; `persisted(token)` stands for
//      all up to token.
//   2. A write with a snapshot: make the data durable, put it in the state machine, start the log
//      afresh; then report it.
//   3. Committed entries are applied in order; a `config` entry is given to applyConfChange; then
//      `applied`.
//   4. An `install-snapshot` message means: stream the data of that snapshot (or of a newer one,
//      with its own meta) to `to`, deliver the message there when all has arrived, and call
//      reportSnapshot here exactly once.
//   5. When a log found on disk does not continue the newest snapshot (a crash came between 2's
//      steps), it is dropped: createRaft leaves it out, status().lastIndex is then the snapshot's,
//      and the disk restarts its log before the first write.
//   6. Proposals and their outcomes are the shell's: an accepted proposal is committed only if the
//      entry at firstIndex is handed out with the same term. Forwarding to the leader is the
//      shell's too.

import { assert, SkeinError, type Random } from '../../runtime/index.ts';
import type { ConfChange } from './conf-change/change.ts';
import type { RaftConfig } from './config.ts';
import type { RaftCore } from './core.ts';
import { campaign, suspectLeader, tickElection } from './election.ts';
import { createCore, type InitialState } from './initial-state.ts';
import { reportSnapshot, tickIdleLeader, tickLeader } from './leader.ts';
import { applyConfChange, proposeConfChange, type ConfProposalOutcome } from './membership.ts';
import { checkMessage, type Append, type Message } from './messages.ts';
import { applied, hasReady, persisted, takeReady } from './outgoing.ts';
import { propose, type ProposalOutcome } from './proposal.ts';
import { compactLog, termAt, trailingIndex } from './raft-log.ts';
import { readIndex, type ReadHaste, type ReadOutcome } from './read-index.ts';
import type { Ready } from './ready.ts';
import { raftRules } from './rules.ts';
import { learn, relayTo, type Relay } from './relay.ts';
import { followerOf, followersOf, statusOf } from './status.ts';
import type { FollowerStatus, RaftStatus } from './status.ts';
import { stepMessage } from './step.ts';
import { transferLeader, type TransferOutcome } from './transfer.ts';
import type { ConfState, Entry, ReplicaId, SnapshotMeta } from './types.ts';

export interface Raft {
  /** Call this once per tick of the clock. */
  readonly tick: () => void;
  /**
   * In place of the ticks of one heartbeat interval, on a leader whose quorum has answered the last heartbeat. Sends a
   * heartbeat to every member.
   */
  readonly tickIdle: () => void;
  /**
   * Handles a message from another replica. Throws `invalid`, with nothing changed, if the message is malformed or
   * addressed to a different replica.
   */
  readonly step: (message: Message) => void;
  /** Appends all of these commands, or none. Throws `invalid` when one is empty. */
  readonly propose: (data: readonly Uint8Array[]) => ProposalOutcome;
  /** Throws `invalid` for a malformed change. */
  readonly proposeConfChange: (change: ConfChange) => ConfProposalOutcome;
  /** Call this with every committed `config` entry; it returns the configuration from then on. */
  readonly applyConfChange: (entry: Entry) => ConfState;
  /**
   * Asks for the index to apply before a linearizable read. `context` comes back in Ready.reads or Ready.refusedReads.
   * When messages get lost it does not come back at all, so use a deadline.
   */
  readonly readIndex: (context: number, haste?: ReadHaste) => ReadOutcome;
  readonly transferLeader: (to: ReplicaId) => TransferOutcome;
  /** Campaigns now, with a pre-vote. Does nothing in a leader or without a vote. */
  readonly campaign: () => void;
  /** While set, this replica campaigns only after all other voters have had time to campaign; nothing else changes. */
  readonly setReluctant: (isReluctant: boolean) => void;
  /** Multiplies the election timeout, and the time for which a leader stays leader without contact to a quorum. */
  readonly setTimeoutFactor: (factor: number) => void;
  /**
   * Reports that the failure detector suspects the leader, which starts an early election unless the leader has just
   * sent a message. Call this on each tick while the suspicion lasts.
   */
  readonly suspectLeader: () => void;
  /** Whether the snapshot offered to `id` was delivered. */
  readonly reportSnapshot: (id: ReplicaId, isDelivered: boolean) => void;
  /** Whether `ready` may return any work. False positives are possible. */
  readonly hasReady: () => boolean;
  /** Returns what to do now. It counts as accepted: nothing in it is returned again. */
  readonly ready: () => Ready;
  /** The write with this token, and all before it, are durable. */
  readonly persisted: (token: number) => void;
  /** Everything up to `index` is in the state machine. */
  readonly applied: (index: number) => void;
  /**
   * The term of a retained entry, or of the last compacted entry; used for snapshot metadata. If it is undefined for an
   * entry that was just applied, a snapshot from the leader is being installed: do not take a snapshot then.
   */
  readonly termAt: (index: number) => number | undefined;
  /**
   * Reports that a snapshot of this replica's state machine is durable. It is sent to followers that lag far behind.
   */
  readonly snapshotTaken: (meta: SnapshotMeta) => void;
  /** The lowest index to cut the log at, so that at most this much of it remains up to `index`. */
  readonly trailingIndex: (
    index: number,
    limits: { readonly entries: number; readonly bytes: number },
  ) => number;
  /**
   * Removes entries up to `index`, which the newest snapshot must cover. Entries kept before that index spare slow
   * followers a snapshot.
   */
  readonly compact: (index: number) => void;
  readonly status: () => RaftStatus;
  /** The leader's status of every other member; empty in other roles. */
  readonly followers: () => ReadonlyMap<ReplicaId, FollowerStatus>;
  readonly follower: (id: ReplicaId) => FollowerStatus | undefined;
  /** The committed entries after an index, for an observer. Undefined if they are compacted. */
  readonly relayTo: (to: ReplicaId, after: number) => Relay<Append> | undefined;
  /** Handles entries or a snapshot that another replica relayed. Throws like `step`. */
  readonly learn: (relay: Relay) => void;
}

/** Only tests that break a rule pass `rules`. Throws like createCore. */
export function createRaft(
  config: RaftConfig,
  random: Random,
  initial: InitialState,
  rules = raftRules,
): Raft {
  const core = createCore(config, random, initial, rules);
  return {
    tick: () => tick(core),
    tickIdle: () => tickIdleLeader(core),
    step: (message) => step(core, message),
    propose: (data) => propose(core, data),
    proposeConfChange: (change) => proposeConfChange(core, change),
    applyConfChange: (entry) => applyConfChange(core, entry),
    readIndex: (context, haste) => readIndex(core, context, haste),
    transferLeader: (to) => transferLeader(core, to),
    campaign: () => campaign(core, 'pre-vote'),
    setReluctant: (isReluctant) => void (core.isReluctant = isReluctant),
    setTimeoutFactor: (factor) => void (core.timeoutFactor = factor),
    suspectLeader: () => suspectLeader(core),
    reportSnapshot: (id, isDelivered) => reportSnapshot(core, id, isDelivered),
    hasReady: () => hasReady(core),
    ready: () => takeReady(core),
    persisted: (token) => persisted(core, token),
    applied: (index) => applied(core, index),
    termAt: (index) => termAt(core.log, index),
    snapshotTaken: (meta) => snapshotTaken(core, meta),
    trailingIndex: (index, limits) => trailingIndex(core.log, index, limits),
    compact: (index) => compact(core, index),
    status: () => statusOf(core),
    followers: () => followersOf(core),
    follower: (id) => followerOf(core, id),
    relayTo: (to, after) => relayTo(core, to, after),
    learn: (relay) => {
      checkAddressed(core, relay.message);
      learn(core, relay);
    },
  };
}

function tick(core: RaftCore): void {
  core.now++;
  if (core.role === 'leader') tickLeader(core);
  else tickElection(core);
}

function step(core: RaftCore, message: Message): void {
  checkAddressed(core, message);
  stepMessage(core, message);
}

function checkAddressed(core: RaftCore, message: Message): void {
  checkMessage(message);
  const { id } = core.config;
  if (message.to !== id || message.from === id) {
    throw new SkeinError(
      'invalid',
      `a message from ${message.from} to ${message.to} came to ${id}`,
      {
        type: message.type,
      },
    );
  }
}

function snapshotTaken(core: RaftCore, meta: SnapshotMeta): void {
  assert(
    meta.index <= core.apply.applied,
    `a snapshot at ${meta.index}, but only ${core.apply.applied} is applied`,
  );
  // A newer snapshot from the leader may already be installed, or be pending.
  const known = Math.max(core.snapshot?.index ?? 0, core.pendingSnapshot?.index ?? 0);
  if (meta.index <= known) return;
  assert(
    termAt(core.log, meta.index) === meta.term,
    `a snapshot at ${meta.index} claims term ${meta.term}`,
  );
  core.snapshot = meta;
}

function compact(core: RaftCore, index: number): void {
  if (index <= core.log.compacted.index) return;
  const covered = core.snapshot?.index ?? 0;
  assert(index <= covered, `compaction to ${index}, but the newest snapshot ends at ${covered}`);
  compactLog(core.log, index);
}
