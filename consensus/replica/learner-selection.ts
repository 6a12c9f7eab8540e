// Decides which replicas without a vote are learners, ready to replace a voter. The others are observers.

import type { ReplicaId } from '../raft/types.ts';
import type { Candidate } from './voter-spread.ts';

/** Five voters and four learners. The leader sends each entry to these replicas only, however large the zone is. */
export const MEMBERS_LIMIT = 9;

/**
 * The candidates that should be learners. Preferred are, in this order: replicas that are not dead; failure domains
 * without a learner; failure domains without a voter; peers that run pods; the present learners.
 */
export function selectLearners(
  current: { readonly voters: readonly ReplicaId[]; readonly learners: readonly ReplicaId[] },
  candidates: readonly Candidate[],
  maxMembers: number,
  replaceAfterMs: number,
): readonly Candidate[] {
  const { voters } = current;
  const waiting = candidates.filter(({ id, superseded }) => !superseded && !voters.includes(id));
  const places = maxMembers - voters.length;
  if (waiting.length <= places) return waiting;
  const learners = new Set(current.learners);
  const voting = new Set(
    candidates.filter(({ id }) => voters.includes(id)).map(({ domain }) => domain),
  );
  const chosen: Candidate[] = [];
  const rankOf = ({ id, domain, alive, deadForMs, isWitness }: Candidate): readonly number[] => [
    Number(learners.has(id) ? deadForMs > replaceAfterMs : !alive),
    chosen.filter((other) => other.domain === domain).length,
    Number(voting.has(domain)),
    Number(isWitness),
    Number(!learners.has(id)),
    id,
  ];
  while (chosen.length < places) {
    const ranked = waiting.map((candidate) => ({ candidate, rank: rankOf(candidate) }));
    const best = ranked.reduce((a, b) => (isBefore(b.rank, a.rank) ? b : a)).candidate;
    chosen.push(best);
    waiting.splice(waiting.indexOf(best), 1);
  }
  return chosen;
}

function isBefore(a: readonly number[], b: readonly number[]): boolean {
  const differing = a.findIndex((value, i) => value !== b[i]);
  return a[differing]! < b[differing]!;
}
