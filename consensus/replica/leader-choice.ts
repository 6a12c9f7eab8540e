// Chooses which voter should lead: preferably one with disk space that runs pods and is not cordoned.

import type { ReplicaId } from '../raft/types.ts';

export interface LeaderCandidate {
  readonly id: ReplicaId;
  readonly isWitness: boolean;
  /** Whether the replica's peer is cordoned or drained. */
  readonly isWithdrawn: boolean;
  /** Whether the replica's disk has space for more log entries. */
  readonly hasRoom: boolean;
  readonly alive: boolean;
  /** Whether the replica is close enough to the leader's log to take over without a pause. */
  readonly caughtUp: boolean;
  /** The replica's match index: the last entry that it is known to have. */
  readonly match: number;
}

/** Ranks a voter as a potential leader; lower is better. */
const unfitness = ({ hasRoom, isWitness, isWithdrawn }: LeaderCandidate): number =>
  (hasRoom ? 0 : 3) + (isWitness ? 2 : isWithdrawn ? 1 : 0);

const byFitness = (a: LeaderCandidate, b: LeaderCandidate): number =>
  Number(b.caughtUp) - Number(a.caughtUp) ||
  unfitness(a) - unfitness(b) ||
  b.match - a.match ||
  a.id - b.id;

/** The best successor of a leader that stops or leaves; undefined when no other replica is alive. */
export const heirAmong = (others: readonly LeaderCandidate[]): ReplicaId | undefined =>
  [...others].filter(({ alive }) => alive).sort(byFitness)[0]?.id;

/**
 * The replica that should replace a working leader. It must be strictly better, so that leadership never goes in
 * circles.
 */
export function fitterThan(
  leader: LeaderCandidate,
  others: readonly LeaderCandidate[],
): ReplicaId | undefined {
  const fitter = others.filter(
    (other) => other.alive && other.caughtUp && unfitness(other) < unfitness(leader),
  );
  return [...fitter].sort(byFitness)[0]?.id;
}
