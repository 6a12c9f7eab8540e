// Chooses the term of a duty's lease by the lag of the zone. Pure.

/** The term without lag. A holder that cannot reach a quorum stops within the term of its lease. */
export const DUTY_LEASE_MS = 5_000;

/**
 * The longer lease terms, longest first. There are only a few, because each change of term writes to the Raft log. One
 * renewal can be delayed by many stalls in a row.
 */
const LONG_TERMS = [
  { fromLagMs: 2_000, ttlMs: 60_000 },
  { fromLagMs: 600, ttlMs: 30_000 },
] as const;

/** A long term is kept for this time after it was last needed. */
const SHORTEN_AFTER_MS = 600_000;

export interface LeaseTerm {
  readonly ttlMs: number;
  /** When the lag last required this term, by the monotonic clock. */
  readonly neededAtMs: number;
}

export const INITIAL_TERM: LeaseTerm = { ttlMs: DUTY_LEASE_MS, neededAtMs: 0 };

/** The lease term grows as soon as lag requires, and shrinks only after a delay. */
export function nextLeaseTerm(
  term: LeaseTerm,
  lagMs: number,
  nowMs: number,
  shortestMs = DUTY_LEASE_MS,
): LeaseTerm {
  const neededMs = LONG_TERMS.find(({ fromLagMs }) => lagMs >= fromLagMs)?.ttlMs ?? 0;
  const ttlMs = Math.max(neededMs, shortestMs);
  const keepsTerm = ttlMs < term.ttlMs && nowMs - term.neededAtMs < SHORTEN_AFTER_MS;
  return keepsTerm ? term : { ttlMs, neededAtMs: nowMs };
}
