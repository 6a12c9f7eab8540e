// The messages between Raft replicas: plain data, each with its sender, receiver and term.
//
// A term in a message is the sender's own, except in pre-vote and its granted reply: there it is
// the term the candidate would campaign in.

import { SkeinError } from '../../runtime/index.ts';
import type { Entry, ReplicaId, SnapshotMeta } from './types.ts';

/** The most reads in one message; a replica lets no more wait (`maxPendingReads`). */
const CONTEXTS_LIMIT = 65_536;

/** The most replicas in each part of a configuration, far more than a zone has. */
const REPLICAS_LIMIT = 65_536;

interface Envelope {
  readonly from: ReplicaId;
  readonly to: ReplicaId;
  readonly term: number;
}

/**
 * The sender's commit index, carried by every election message. A receiver that has the entry learns that it is
 * committed, and may learn of a configuration that needs no votes from removed members. Without this, a removed replica
 * with a longer log, which may not campaign and will not vote, could block elections forever.
 */
interface KnownCommit {
  readonly commit: number;
  readonly commitTerm: number;
}

/** Asks whether a campaign would succeed, without changing anybody's term (thesis section 9.6). */
export interface PreVote extends Envelope, KnownCommit {
  readonly type: 'pre-vote';
  readonly lastIndex: number;
  readonly lastTerm: number;
}

export interface PreVoteReply extends Envelope, KnownCommit {
  readonly type: 'pre-vote-reply';
  readonly granted: boolean;
}

export interface Vote extends Envelope, KnownCommit {
  readonly type: 'vote';
  readonly lastIndex: number;
  readonly lastTerm: number;
  /**
   * True when leadership is being transferred: the vote is granted even if the receiver has had recent contact with a
   * leader.
   */
  readonly isTransfer: boolean;
}

export interface VoteReply extends Envelope, KnownCommit {
  readonly type: 'vote-reply';
  readonly granted: boolean;
}

export interface Append extends Envelope {
  readonly type: 'append';
  readonly prevIndex: number;
  readonly prevTerm: number;
  readonly entries: readonly Entry[];
  readonly commit: number;
}

/**
 * Announces that entries up to `commit` are committed. A follower without `prevTerm` at `prevIndex` ignores it. It is
 * never answered; if it is lost, the next append or heartbeat carries the same commit index.
 */
export interface CommitNotice extends Envelope {
  readonly type: 'commit';
  readonly prevIndex: number;
  readonly prevTerm: number;
  readonly commit: number;
}

/** Everything up to `index` is on the sender's disk and equal to the leader's log. */
export interface AppendAccepted extends Envelope {
  readonly type: 'append-accepted';
  readonly index: number;
}

/** The logs differ at `prevIndex`. They may agree at `hintIndex`, where the sender has `hintTerm`. */
export interface AppendRejected extends Envelope {
  readonly type: 'append-rejected';
  readonly prevIndex: number;
  readonly hintIndex: number;
  readonly hintTerm: number;
}

export interface Heartbeat extends Envelope {
  readonly type: 'heartbeat';
  readonly commit: number;
  /** The newest round of reads. A member that echoes it confirms all reads up to it. */
  readonly readRound: number;
}

export interface HeartbeatReply extends Envelope {
  readonly type: 'heartbeat-reply';
  readonly readRound: number;
}

/** Passed to the follower's Raft once the shell has received the snapshot's data. */
export interface InstallSnapshot extends Envelope {
  readonly type: 'install-snapshot';
  readonly meta: SnapshotMeta;
}

/** The leader transfers its leadership to the receiver, which must campaign at once. */
export interface TimeoutNow extends Envelope {
  readonly type: 'timeout-now';
}

/** A follower or learner asks the leader which index it must apply before a linearizable read. */
export interface ReadIndexRequest extends Envelope {
  readonly type: 'read-index';
  readonly contexts: readonly number[];
}

export interface ReadIndexReply extends Envelope {
  readonly type: 'read-index-reply';
  readonly contexts: readonly number[];
  readonly index: number;
}

/** The receiver should ask again later: the sender does not lead, or cannot answer yet. */
export interface ReadIndexRefused extends Envelope {
  readonly type: 'read-index-refused';
  readonly contexts: readonly number[];
}

/** The answer to a leader of an earlier term, which then steps down. */
export interface NewerTerm extends Envelope {
  readonly type: 'newer-term';
}

export type Message =
  | PreVote
  | PreVoteReply
  | Vote
  | VoteReply
  | Append
  | CommitNotice
  | AppendAccepted
  | AppendRejected
  | Heartbeat
  | HeartbeatReply
  | InstallSnapshot
  | TimeoutNow
  | ReadIndexRequest
  | ReadIndexReply
  | ReadIndexRefused
  | NewerTerm;

/** Throws `invalid`, with nothing changed, when a message from outside is malformed. */
export function checkMessage(message: Message): void {
  checkCount(message, 'from', message.from, 1);
  checkCount(message, 'to', message.to, 1);
  checkCount(message, 'term', message.term, 1);
  switch (message.type) {
    case 'pre-vote':
    case 'vote':
      checkCount(message, 'lastIndex', message.lastIndex, 0);
      checkCount(message, 'lastTerm', message.lastTerm, 0);
      return checkCommit(message);
    case 'append':
      return checkAppend(message);
    case 'commit':
      checkCount(message, 'prevIndex', message.prevIndex, 0);
      checkCount(message, 'prevTerm', message.prevTerm, 0);
      return checkCount(message, 'commit', message.commit, 0);
    case 'append-accepted':
      return checkCount(message, 'index', message.index, 0);
    case 'append-rejected':
      checkCount(message, 'prevIndex', message.prevIndex, 0);
      checkCount(message, 'hintIndex', message.hintIndex, 0);
      return checkCount(message, 'hintTerm', message.hintTerm, 0);
    case 'heartbeat':
      checkCount(message, 'commit', message.commit, 0);
      return checkCount(message, 'readRound', message.readRound, 0);
    case 'heartbeat-reply':
      return checkCount(message, 'readRound', message.readRound, 0);
    case 'install-snapshot':
      if (typeof message.meta !== 'object' || message.meta === null) {
        throw malformed(message, 'meta');
      }
      checkConf(message);
      checkCount(message, 'meta.index', message.meta.index, 1);
      checkCount(message, 'meta.term', message.meta.term, 1);
      if (message.meta.term > message.term) throw malformed(message, 'meta.term');
      return;
    case 'read-index-reply':
      checkContexts(message);
      return checkCount(message, 'index', message.index, 0);
    case 'read-index':
    case 'read-index-refused':
      return checkContexts(message);
    case 'pre-vote-reply':
    case 'vote-reply':
      return checkCommit(message);
    case 'timeout-now':
    case 'newer-term':
      return;
    default:
      // Perhaps a message of another version, which is no reason to stop.
      throw malformed(message satisfies never, 'type');
  }
}

function checkContexts(message: Message & { readonly contexts: readonly number[] }): void {
  const { contexts } = message;
  const isShort = Array.isArray(contexts) && contexts.length <= CONTEXTS_LIMIT;
  if (!isShort || !contexts.every(Number.isSafeInteger)) throw malformed(message, 'contexts');
}

function checkConf(message: InstallSnapshot): void {
  const { voters, votersOutgoing, learners, learnersNext } = message.meta.conf ?? {};
  for (const ids of [voters, votersOutgoing, learners, learnersNext]) {
    const isShort = Array.isArray(ids) && ids.length <= REPLICAS_LIMIT;
    if (!isShort || !ids.every((id) => Number.isSafeInteger(id) && id > 0)) {
      throw malformed(message, 'meta.conf');
    }
  }
}

function checkCommit(message: Message & KnownCommit): void {
  checkCount(message, 'commit', message.commit, 0);
  checkCount(message, 'commitTerm', message.commitTerm, 0);
}

function checkAppend(message: Append): void {
  checkCount(message, 'prevIndex', message.prevIndex, 0);
  checkCount(message, 'prevTerm', message.prevTerm, 0);
  checkCount(message, 'commit', message.commit, 0);
  let index = message.prevIndex;
  let term = message.prevTerm;
  for (const entry of message.entries) {
    // Terms never fall along a log and never exceed the leader's.
    if (entry.index !== index + 1) throw malformed(message, 'entries');
    if (!(entry.term >= term) || entry.term < 1) throw malformed(message, 'entries');
    index++;
    term = entry.term;
  }
  if (term > message.term) throw malformed(message, 'entries');
}

function checkCount(message: Message, field: string, value: number, least: number): void {
  if (!Number.isSafeInteger(value) || value < least) throw malformed(message, field);
}

function malformed(message: Message, field: string): SkeinError {
  return new SkeinError(
    'invalid',
    `a ${message.type} message has a bad ${field}: do the replicas run the same version?`,
    { type: message.type, field, from: message.from, term: message.term },
  );
}
