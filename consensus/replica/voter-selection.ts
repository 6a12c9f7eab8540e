// Decides which replicas should vote: one change at a time, never one that makes the quorum harder to reach.
//
//   a new replica --> observer <--> learner --caught up, and a seat is free---> voter
//                                      ^                                          |
//                                      +--dead for long, or another fits better---+    left, disk lost --> out

import { assert } from '../../runtime/index.ts';
import type { ReplicaId } from '../raft/types.ts';
import { selectLearners } from './learner-selection.ts';
import { bestSwap, penaltyOf, isLower, witnessSeats, type Candidate } from './voter-spread.ts';

export interface VoterLimits {
  /** The maximum number of voters: an odd number, at most `VOTERS_LIMIT`. */
  readonly maxVoters: number;
  /** The most voters and learners together. Further replicas are observers. Default: unlimited. */
  readonly maxMembers?: number;
  /** A voter that is dead for longer than this is replaced. */
  readonly replaceAfterMs: number;
  /** A better-placed learner replaces a live voter once the learner has been alive and caught up for this long. */
  readonly improveAfterMs: number;
}

/**
 * The hard limit on voters. With more, the cost of every write waiting for more disks would outweigh surviving one more
 * failure.
 */
export const VOTERS_LIMIT = 7;

/**
 * Five voters survive two failures, and no zone gets more automatically: seven would survive a third, but every write
 * would wait for a fourth disk. A restart takes less than ten seconds, and a flapping replica does not stay caught up
 * for thirty.
 */
export const voterLimits: VoterLimits = {
  maxVoters: 5,
  replaceAfterMs: 10_000,
  improveAfterMs: 30_000,
};

/** The most steps in one change, whatever joins or leaves at once; the rest follows with the next change. */
const STEPS_LIMIT = 32;

/** The steps of one change by joint consensus. */
export interface VoterChange {
  readonly addLearners: readonly ReplicaId[];
  readonly promote: readonly ReplicaId[];
  readonly demote: readonly ReplicaId[];
  readonly remove: readonly ReplicaId[];
}

export interface Configuration {
  readonly voters: readonly ReplicaId[];
  readonly learners: readonly ReplicaId[];
}

/** All replicas that could be voters. */
interface Pool {
  /** The leader; undefined while it is leaving the zone. */
  readonly leader: Candidate | undefined;
  /** The voters that did not leave. */
  readonly staying: readonly Candidate[];
  /** The staying voters that keep their vote: the leader, and all voters that are alive or died only recently. */
  readonly kept: readonly Candidate[];
  /** Learners that are ready to vote. */
  readonly ready: readonly Candidate[];
}

const oddFloor = (count: number): number => Math.max(1, count % 2 === 0 ? count - 1 : count);
const runsPods = ({ isWitness }: Candidate): boolean => !isWitness;
const idOf = ({ id }: Candidate): ReplicaId => id;

/**
 * The next change; undefined when the configuration is right. The number of voters is 1, 3 or 5. It grows when enough
 * replicas are alive and caught up, shrinks only when a voter left cleanly, and never after a failure. A witness votes
 * where `witnessSeats` allows it, or in place of a dead voter, and at least one voter always runs pods.
 */
export function selectVoters(
  current: Configuration,
  leader: ReplicaId,
  candidates: readonly Candidate[],
  limits: VoterLimits = voterLimits,
): VoterChange | undefined {
  const { maxVoters, maxMembers = Infinity, replaceAfterMs } = limits;
  assert(oddFloor(maxVoters) === maxVoters && maxVoters <= VOTERS_LIMIT, `${maxVoters} voters`);
  const members = new Set([...current.voters, ...current.learners]);
  const wantedLearners = selectLearners(current, candidates, maxMembers, replaceAfterMs);
  const addLearners = wantedLearners.filter(({ id }) => !members.has(id));
  if (addLearners.length > 0) {
    return change({ addLearners: addLearners.slice(0, STEPS_LIMIT).map(idOf) });
  }
  const { voters } = current;
  const chosen = seats(current, leader, candidates, limits) ?? voters;
  const known = new Map(candidates.map((candidate) => [candidate.id, candidate]));
  const isOver = (id: ReplicaId): boolean => known.get(id)?.superseded ?? true;
  const outside = [...members].filter((id) => !chosen.includes(id));
  const staying = new Set([...voters, ...wantedLearners.map(idOf)]);
  const remove = outside.filter((id) => isOver(id) || !staying.has(id)).slice(0, STEPS_LIMIT);
  const promote = chosen.filter((id) => !voters.includes(id));
  const demote = outside.filter((id) => voters.includes(id) && !isOver(id));
  if (promote.length + demote.length + remove.length === 0) return undefined;
  return change({ promote, demote, remove });
}

const change = (fields: Partial<VoterChange>): VoterChange => ({
  addLearners: [],
  promote: [],
  demote: [],
  remove: [],
  ...fields,
});

/** The voters after the next change; undefined if no change is possible or needed now. */
function seats(
  current: Configuration,
  leader: ReplicaId,
  candidates: readonly Candidate[],
  limits: VoterLimits,
): readonly ReplicaId[] | undefined {
  // All replicas leave at once, so the leader stays: it is the whole zone then.
  if (candidates.length === 0) return [leader];
  const pool = poolOf(current, leader, candidates, limits);
  if (pool.leader === undefined) return withoutLeader(current, leader, pool);
  const relief = reliefOf(current, pool);
  if (relief !== undefined) return [relief.id];
  const chosen = filled(pool, pool.leader, limits);
  if (chosen === undefined) return undefined;
  const isSame = chosen.every(({ id }) => current.voters.includes(id));
  if (!isSame || chosen.length !== current.voters.length) return chosen.map(idOf);
  // Moving votes between live replicas is not urgent: it happens only when all voters are healthy, and one vote at a
  // time.
  const isCalm = chosen.every(({ alive, superseded }) => alive && !superseded);
  if (!isCalm || pool.leader.isWitness) return undefined;
  const steady = pool.ready.filter(({ steadyForMs }) => steadyForMs >= limits.improveAfterMs);
  return bestSwap(chosen, pool.leader, steady)?.map(idOf);
}

function poolOf(
  { voters, learners }: Configuration,
  leader: ReplicaId,
  candidates: readonly Candidate[],
  { replaceAfterMs }: VoterLimits,
): Pool {
  const staying = candidates.filter(({ id }) => voters.includes(id));
  const learning = new Set(learners);
  return {
    leader: staying.find(({ id }) => id === leader),
    staying,
    kept: staying.filter(
      ({ id, superseded, deadForMs }) =>
        !superseded && (id === leader || deadForMs <= replaceAfterMs),
    ),
    ready: candidates.filter(
      ({ id, alive, caughtUp, superseded }) => learning.has(id) && alive && caughtUp && !superseded,
    ),
  };
}

/**
 * A leaving leader first transfers its leadership, and its successor removes it. If no other non-witness voter is
 * alive, a learner replaces it as a voter.
 */
function withoutLeader(
  { voters }: Configuration,
  leader: ReplicaId,
  { kept, ready }: Pool,
): readonly ReplicaId[] | undefined {
  if (kept.some((candidate) => candidate.alive && runsPods(candidate))) return undefined;
  const heir = best(kept, ready.filter(runsPods), 0);
  return heir && [...voters.filter((id) => id !== leader), heir.id];
}

/**
 * The learner that should replace a lone voter while both are alive. A cordoned voter, which may be switched off next,
 * is replaced by a learner that is not cordoned. A witness, which is alone only after all other voters were permanently
 * lost, is replaced by any non-witness learner.
 */
function reliefOf({ voters }: Configuration, { leader, ready }: Pool): Candidate | undefined {
  if (voters.length > 1 || leader === undefined) return undefined;
  const { isWitness, isWithdrawn } = leader;
  if (!isWitness && !isWithdrawn) return undefined;
  return ready.find((candidate) => runsPods(candidate) && (isWitness || !candidate.isWithdrawn));
}

/**
 * Picks voters in order of preference: the leader, live voters, recently dead voters, learners, and long-dead voters as
 * a last resort.
 */
function filled(
  { staying, kept, ready }: Pool,
  leader: Candidate,
  { maxVoters }: VoterLimits,
): readonly Candidate[] | undefined {
  const witnessed = witnessSeats([...kept, ...ready]);
  const full = [...kept, ...ready].filter(runsPods).length;
  const wanted = full === 2 ? 2 + witnessed : full;
  // Only live replicas let the number of voters grow. Dead voters without a replacement stay voters, and a witness is
  // never the only voter.
  const least = leader.isWitness ? 3 : 1;
  const size = Math.max(oddFloor(Math.min(maxVoters, wanted)), oddFloor(staying.length), least);
  const others = kept.filter(({ id }) => id !== leader.id);
  const gone = staying.filter((candidate) => !kept.includes(candidate));
  const chosen = [leader];
  for (const tier of [
    others.filter(({ alive }) => alive),
    others.filter(({ alive }) => !alive),
    ready,
    gone.filter(({ superseded }) => !superseded),
    gone,
  ]) {
    const waiting = new Set(tier);
    while (chosen.length < size) {
      const isLast = chosen.length === size - 1 && !chosen.some(runsPods);
      const next = best(chosen, isLast ? [...waiting].filter(runsPods) : [...waiting], witnessed);
      if (next === undefined) break;
      waiting.delete(next);
      if (!chosen.includes(next)) chosen.push(next);
    }
  }
  return chosen.length === size && chosen.some(runsPods) ? chosen : undefined;
}

/** The candidate that, added to `chosen`, spreads the voters best. */
function best(
  chosen: readonly Candidate[],
  waiting: readonly Candidate[],
  witnessed: number,
): Candidate | undefined {
  const penalty = (candidate: Candidate) => penaltyOf([...chosen, candidate], witnessed);
  return [...waiting]
    .sort((a, b) => a.id - b.id)
    .reduce<Candidate | undefined>(
      (found, each) =>
        found === undefined || isLower(penalty(each), penalty(found)) ? each : found,
      undefined,
    );
}
