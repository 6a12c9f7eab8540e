// Raft's safety rules in one place, each taken from a sentence of the paper.
//
// Production always runs `raftRules`. They are values so that a test can break one and prove that
// the checkers notice.

import type { Message } from './messages.ts';
import type { ReplicaId } from './types.ts';

/** The index and term of a log's last entry. */
export interface LogEnd {
  readonly index: number;
  readonly term: number;
}

export interface Rules {
  /** One vote per term, first come, first served (section 5.2). The same vote may be repeated. */
  readonly mayVoteFor: (vote: ReplicaId, leader: ReplicaId, candidate: ReplicaId) => boolean;
  /** A candidate gets a vote only if its log is at least as new (section 5.4.1). */
  readonly isUpToDate: (theirs: LogEnd, ours: LogEnd) => boolean;
  /** A majority of copies commits only entries of the leader's own term (section 5.4.2). */
  readonly mayCommitByCounting: (entryTerm: number, currentTerm: number) => boolean;
  /** An entry with the same index but another term is overwritten, with all that follow it (section 5.3). */
  readonly isConflict: (oursTerm: number, theirsTerm: number) => boolean;
  /** The messages that must wait until term, vote and entries are on disk (thesis section 3.8). */
  readonly waitsForDisk: (type: Message['type']) => boolean;
  /** A leader answers reads only after it has committed an entry of its own term (thesis section 6.4). */
  readonly mayServeReads: (committedTerm: number | undefined, currentTerm: number) => boolean;
  /** A new leader appends an empty entry, which commits those before it (thesis section 6.4). */
  readonly appendsNoop: boolean;
}

export const raftRules: Rules = {
  mayVoteFor: (vote, leader, candidate) => vote === candidate || (vote === 0 && leader === 0),
  isUpToDate: (theirs, ours) =>
    theirs.term > ours.term || (theirs.term === ours.term && theirs.index >= ours.index),
  mayCommitByCounting: (entryTerm, currentTerm) => entryTerm === currentTerm,
  isConflict: (oursTerm, theirsTerm) => oursTerm !== theirsTerm,
  // A request for votes waits as well. Otherwise a candidate could win before its own term is on disk, crash, forget
  // it, be elected again in that term, and write the same index twice.
  waitsForDisk: (type) =>
    type === 'vote' ||
    type === 'vote-reply' ||
    type === 'append-accepted' ||
    type === 'append-rejected',
  mayServeReads: (committedTerm, currentTerm) => committedTerm === currentTerm,
  appendsNoop: true,
};
