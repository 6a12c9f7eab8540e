// Decides whether a failed actor restarts, stops or escalates, from its supervision and its past failures.

import type { Supervision } from './actor.ts';
import { SkeinError } from './errors.ts';

/** The backoff stops doubling at this multiple of the initial backoff. */
const BACKOFF_FACTOR_LIMIT = 32;

/** The most restarts that a supervision may allow; their times are kept while they are inside the window. */
const RESTART_LIMIT = 1_000;

/** The history of an actor's failures, which determines how its next failure is handled. */
export interface FailureHistory {
  /** When the actor restarted, oldest first, within the last `withinMs`; never more than `maxRestarts` entries. */
  readonly restartsMs: readonly number[];
  /** The number of consecutive restarts, each within `withinMs` of the previous restart; determines the backoff. */
  readonly streak: number;
}

export const noFailures: FailureHistory = { restartsMs: [], streak: 0 };

export type Decision =
  | { readonly type: 'stop' }
  | { readonly type: 'escalate' }
  | { readonly type: 'restart'; readonly delayMs: number; readonly history: FailureHistory };

/** Decides about a failure at `nowMs` (monotonic). */
export function decide(supervision: Supervision, history: FailureHistory, nowMs: number): Decision {
  if (supervision.directive !== 'restart') return { type: supervision.directive };
  const { maxRestarts, withinMs, backoffMs } = supervision;
  const recent = history.restartsMs.filter((atMs) => nowMs - atMs < withinMs);
  if (recent.length >= maxRestarts) return { type: 'escalate' };
  const streak = recent.length === 0 ? 1 : history.streak + 1;
  const factor = Math.min(2 ** (streak - 1), BACKOFF_FACTOR_LIMIT);
  return {
    type: 'restart',
    delayMs: backoffMs * factor,
    history: { restartsMs: [...recent, nowMs], streak },
  };
}

/**
 * Throws `invalid` when a supervision makes no sense. Checked at spawn, so that the mistake does not surface at the
 * first failure.
 */
export function checkSupervision(supervision: Supervision): void {
  if (supervision.directive !== 'restart') return;
  const { maxRestarts, withinMs, backoffMs } = supervision;
  const isSane =
    Number.isInteger(maxRestarts) &&
    maxRestarts >= 0 &&
    maxRestarts <= RESTART_LIMIT &&
    withinMs > 0 &&
    backoffMs >= 0 &&
    Number.isFinite(backoffMs);
  if (isSane) return;
  throw new SkeinError(
    'invalid',
    `invalid supervision (at most ${maxRestarts} restarts in ${withinMs} ms, after ${backoffMs} ms): ` +
      `use 0 to ${RESTART_LIMIT} restarts, a window above 0 ms and a backoff of 0 ms or more`,
    { maxRestarts, withinMs, backoffMs },
  );
}
