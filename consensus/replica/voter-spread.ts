// Rates how well voters are spread over failure domains; a witness votes only where it makes a difference.

import type { ReplicaId } from '../raft/types.ts';

/** A replica that belongs to the zone. One that left cleanly is not listed. */
export interface Candidate {
  readonly id: ReplicaId;
  /** Failure domain: voters are spread over as many of these as possible. */
  readonly domain: string;
  /** A witness votes and keeps the log, but runs no pods. */
  readonly isWitness: boolean;
  /** Whether the replica's peer is cordoned or drained. */
  readonly isWithdrawn: boolean;
  readonly alive: boolean;
  /** How long the replica has been dead; 0 while it is alive. */
  readonly deadForMs: number;
  /** Whether the replica is close enough to the leader's log to vote without delaying commits. */
  readonly caughtUp: boolean;
  /** How long the replica has been continuously alive and caught up, as observed by this leader; 0 while it is not. */
  readonly steadyForMs: number;
  /** Whether the replica's peer has returned with a newer replica id, so that this replica is permanently gone. */
  readonly superseded: boolean;
}

/**
 * The penalty of a voter set: first its distance from the ideal number of witnesses, then its crowding in failure
 * domains. Compared in that order; lower is better.
 */
export type Penalty = readonly [witnesses: number, crowding: number];

const domainsOf = (candidates: readonly Candidate[]): Set<string> =>
  new Set(candidates.map(({ domain }) => domain));

/**
 * How many witnesses should vote. One witness votes as the third voter beside two other peers, or from a third failure
 * domain when all others are in two domains, since the zone then survives the loss of either domain. Otherwise no
 * witness votes.
 */
export function witnessSeats(available: readonly Candidate[]): 0 | 1 {
  const full = available.filter(({ isWitness }) => !isWitness);
  const witnesses = available.filter(({ isWitness }) => isWitness);
  if (full.length === 2) return witnesses.length > 0 ? 1 : 0;
  const domains = domainsOf(full);
  const isThird = witnesses.some(({ domain }) => !domains.has(domain));
  return full.length > 2 && domains.size === 2 && isThird ? 1 : 0;
}

export function penaltyOf(voters: readonly Candidate[], witnessed: number): Penalty {
  const witnesses = voters.filter(({ isWitness }) => isWitness).length;
  const crowding = [...domainsOf(voters)]
    .map((domain) => voters.filter((voter) => voter.domain === domain).length ** 2)
    .reduce((sum, each) => sum + each, 0);
  return [Math.abs(witnesses - witnessed), crowding];
}

export const isLower = (a: Penalty, b: Penalty): boolean =>
  a[0] < b[0] || (a[0] === b[0] && a[1] < b[1]);

/**
 * Keeps one learner of each equivalent group, because among a thousand learners most would have the same effect on the
 * spread.
 */
const oneOfEachKind = (learners: readonly Candidate[]): Iterable<Candidate> =>
  new Map(learners.map((each) => [JSON.stringify([each.domain, each.isWitness]), each])).values();

/**
 * The voters after the single swap that improves the spread most; undefined if no swap improves it, so that swapping
 * terminates. The leader stays a voter; another voter in its domain is swapped instead.
 */
export function bestSwap(
  voters: readonly Candidate[],
  leader: Candidate,
  learners: readonly Candidate[],
): readonly Candidate[] | undefined {
  const witnessed = witnessSeats([...voters, ...learners]);
  if (!isLower([0, voters.length], penaltyOf(voters, witnessed))) return undefined;
  let found: readonly Candidate[] = voters;
  for (const out of voters) {
    if (out.id === leader.id) continue;
    for (const learner of oneOfEachKind(learners)) {
      const swapped = voters.map((voter) => (voter === out ? learner : voter));
      if (isLower(penaltyOf(swapped, witnessed), penaltyOf(found, witnessed))) found = swapped;
    }
  }
  return found === voters ? undefined : found;
}
