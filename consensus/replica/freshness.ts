// Bounds the staleness of this replica's data: it has everything that was committed when the last confirmed round
// began.

import type { Replica, ReplicaContext, Freshness } from './replica.ts';

/** How often a replica makes a quorum round when nobody asks for one, so that it knows how old its data is, in ticks. */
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
