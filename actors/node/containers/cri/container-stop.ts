// Asks the engine to stop a container: with its stop signal first, and by force after the grace period.

import type { Result } from '../../../../runtime/index.ts';
import type { CriClient } from './cri-client.ts';

/** The time after the grace period in which the engine kills the container and cleans up. */
const KILL_TIMEOUT_MS = 30_000;

/** Engines count the period in nanoseconds, which overflow after 292 years and would kill the container at once. */
const GRACE_LIMIT_SECONDS = 2 ** 31 - 1;

export const requestStop = (
  { call }: Pick<CriClient, 'call'>,
  containerId: string,
  graceMs: number,
): Promise<Result<unknown>> =>
  call(
    'StopContainer',
    { containerId, timeout: Math.min(Math.ceil(graceMs / 1_000), GRACE_LIMIT_SECONDS) },
    Math.min(graceMs, GRACE_LIMIT_SECONDS * 1_000) + KILL_TIMEOUT_MS,
  );
