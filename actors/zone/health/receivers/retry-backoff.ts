// How long a receiver that was not reached is left alone: each time twice as long. Pure.

const FIRST_MS = 10_000;
const REST_LIMIT_MS = 600_000;

export interface Rest {
  readonly failures: number;
  /** By the monotonic clock. */
  readonly untilMs: number;
}

/** After one more failure; `last` is the rest before it. */
export function restAfter(last: Rest | undefined, nowMs: number): Rest {
  const failures = (last?.failures ?? 0) + 1;
  return { failures, untilMs: nowMs + Math.min(REST_LIMIT_MS, FIRST_MS * 2 ** (failures - 1)) };
}
