// Counts commits and votes in a joint Raft configuration, where both halves must agree (Raft thesis section 4.3).

import type { ConfState } from '../types.ts';
import { majorityCommitted, majorityVote } from './majority.ts';
import type { AckedIndex, Ballot, VoteResult } from './majority.ts';

/** The two sets of voters of a configuration; the outgoing one is empty unless it is joint. */
export type Voters = Pick<ConfState, 'voters' | 'votersOutgoing'>;

/** The highest index that both halves have acknowledged; Infinity without voters. */
export function committedIndex(conf: Voters, acked: AckedIndex): number {
  return Math.min(
    majorityCommitted(conf.voters, acked),
    majorityCommitted(conf.votersOutgoing, acked),
  );
}

/** A joint vote is won when both halves are won, and lost as soon as either half is lost. */
export function voteResult(conf: Voters, ballot: Ballot): VoteResult {
  const incoming = majorityVote(conf.voters, ballot);
  const outgoing = majorityVote(conf.votersOutgoing, ballot);
  if (incoming === 'lost' || outgoing === 'lost') return 'lost';
  return incoming === 'won' && outgoing === 'won' ? 'won' : 'pending';
}
