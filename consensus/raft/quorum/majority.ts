// Computes the commit index and the vote result for a simple majority of voters.

import type { ReplicaId } from '../types.ts';

export type VoteResult = 'won' | 'pending' | 'lost';

/** The index that a voter has acknowledged; undefined if the voter has never responded. */
export type AckedIndex = (id: ReplicaId) => number | undefined;

/** A voter's answer; undefined while there is none. */
export type Ballot = (id: ReplicaId) => boolean | undefined;

/** The highest index that a majority has acknowledged. Without voters there is no bound: Infinity. */
export function majorityCommitted(voters: readonly ReplicaId[], acked: AckedIndex): number {
  if (voters.length === 0) return Infinity;
  if (voters.length === 1) return acked(voters[0]!) ?? 0;
  const indexes = voters.map((id) => acked(id) ?? 0).sort((a, b) => a - b);
  // With n voters, n/2+1 of them have every entry up to the index at this position of the sorted list.
  return indexes[voters.length - (Math.floor(voters.length / 2) + 1)]!;
}

/** Whether a majority has agreed, may still agree, or no longer can. Without voters: won. */
export function majorityVote(voters: readonly ReplicaId[], ballot: Ballot): VoteResult {
  if (voters.length === 0) return 'won';
  const needed = Math.floor(voters.length / 2) + 1;
  let yes = 0;
  let missing = 0;
  for (const id of voters) {
    const vote = ballot(id);
    if (vote === undefined) missing++;
    else if (vote) yes++;
  }
  if (yes >= needed) return 'won';
  return yes + missing >= needed ? 'pending' : 'lost';
}
