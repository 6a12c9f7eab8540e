// The back-off before a failed container or image pull is tried again. Pure.

import type { ContainerExit } from '../driver/container-driver.ts';

export const BACKOFF_FIRST_MS = 10_000;
export const BACKOFF_LIMIT_MS = 300_000;

/** A container that ran for this long is considered stable, so its back-off starts again. */
export const BACKOFF_RESET_MS = 600_000;

/** The wait after an exit. `backoffMs` comes from the last start; the first restart happens at once. */
export function waitAfterEnd(
  backoffMs: number,
  { startedAtMs, finishedAtMs }: Pick<ContainerExit, 'startedAtMs' | 'finishedAtMs'>,
): number {
  const ranMs = startedAtMs === 0 ? 0 : finishedAtMs - startedAtMs;
  return ranMs >= BACKOFF_RESET_MS ? 0 : backoffMs;
}

/** The back-off for the next restart; `waitMs` was the last wait. The same rule applies to failed pulls. */
export function backoffAfterRestart(waitMs: number): number {
  return waitMs === 0 ? BACKOFF_FIRST_MS : Math.min(waitMs * 2, BACKOFF_LIMIT_MS);
}

const RETRY_FIRST_MS = 1_000;
const RETRY_LIMIT_MS = 15_000;

/**
 * When the driver refuses or an object is missing, the next attempt comes sooner than after a crash, since trying
 * costs little.
 */
export function waitAfterRefusal(waitedMs: number): number {
  return waitedMs === 0 ? RETRY_FIRST_MS : Math.min(waitedMs * 2, RETRY_LIMIT_MS);
}
