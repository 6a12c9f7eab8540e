// The exponential backoff for a receiver that could not be reached. Pure.

import { requestedWaitMs, type SkeinError } from '../../../../runtime/index.ts';

const FIRST_RETRY_MS = 10_000;
const RETRY_LIMIT_MS = 600_000;

export interface ReceiverBackoff {
  readonly failures: number;
  /** The end of the backoff, by the monotonic clock. */
  readonly untilMs: number;
}

/** The backoff after one more failure; `last` is the previous backoff. */
export function backoffAfter(
  last: ReceiverBackoff | undefined,
  nowMs: number,
  error: SkeinError,
): ReceiverBackoff {
  const failures = (last?.failures ?? 0) + 1;
  const backoffMs = Math.min(RETRY_LIMIT_MS, FIRST_RETRY_MS * 2 ** (failures - 1));
  return { failures, untilMs: nowMs + Math.max(backoffMs, requestedWaitMs(error)) };
}
