// The exponential backoff for a receiver that could not be reached. Pure.

const FIRST_RETRY_MS = 10_000;
const RETRY_LIMIT_MS = 600_000;

export interface ReceiverBackoff {
  readonly failures: number;
  /** The end of the backoff, by the monotonic clock. */
  readonly untilMs: number;
}

/** The backoff after one more failure; `last` is the previous backoff. */
export function backoffAfter(last: ReceiverBackoff | undefined, nowMs: number): ReceiverBackoff {
  const failures = (last?.failures ?? 0) + 1;
  return {
    failures,
    untilMs: nowMs + Math.min(RETRY_LIMIT_MS, FIRST_RETRY_MS * 2 ** (failures - 1)),
  };
}
