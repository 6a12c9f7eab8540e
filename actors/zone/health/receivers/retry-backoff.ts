// The exponential backoff for a receiver that could not be reached. Pure.

const FIRST_MS = 10_000;
const REST_LIMIT_MS = 600_000;

export interface Rest {
  readonly failures: number;
  /** By the monotonic clock. */
  readonly untilMs: number;
}

/** The backoff after one more failure; `last` is the previous backoff. */
export function restAfter(last: Rest | undefined, nowMs: number): Rest {
  const failures = (last?.failures ?? 0) + 1;
  return { failures, untilMs: nowMs + Math.min(REST_LIMIT_MS, FIRST_MS * 2 ** (failures - 1)) };
}
