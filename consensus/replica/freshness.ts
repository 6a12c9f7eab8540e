// Bounds the staleness of this replica's data: it has everything that was committed when the last confirmed round
// began.

import type { Replica, ReplicaContext, Freshness } from './replica.ts';

/**
 * How often, in ticks, a replica runs a quorum round when no read requests one, so that it knows the age of its data.
 */
export const REFRESH_INTERVAL_TICKS = 100;
const REFRESH_TIMEOUT_MS = 2_000;

export function createFreshness(): Freshness {
  let freshAsOfMs = Number.NEGATIVE_INFINITY;
  return {
    confirmed: (beganMs) => void (freshAsOfMs = Math.max(freshAsOfMs, beganMs)),
    ageMs: (nowMs) => nowMs - freshAsOfMs,
  };
}

/** Starts a round only to measure the age; it writes nothing. */
export function refresh({ rounds, freshness }: Replica, ctx: ReplicaContext): void {
  const beganMs = ctx.clock.monotonicMs();
  rounds.add(beganMs + REFRESH_TIMEOUT_MS, (confirmed) => {
    if (confirmed.ok) freshness.confirmed(beganMs);
  });
}
