// Measures directories in the background, one at a time, and remembers the results: counting files can take minutes.

import type { Clock } from '../../../../../runtime/index.ts';

export interface DirectorySize {
  readonly bytes: number;
  readonly inodes: number;
}

/** A directory is measured at most this often, and measuring it takes at most this share of the time. */
const MEASURE_INTERVAL_MS = 60_000;
const TIME_SHARE = 0.02;

/** How long a caller waits for the first measurement of a directory, so that small ones have no gap after a restart. */
const FIRST_SIZE_TIMEOUT_MS = 1_000;

/** Returns the last known sizes of these paths, starts the measurements that are due, and forgets other paths. */
export type DirectoryMeter = (
  paths: readonly string[],
) => Promise<ReadonlyMap<string, DirectorySize>>;

export function createDirectoryMeter(
  measure: (path: string) => Promise<DirectorySize>,
  clock: Pick<Clock, 'monotonicMs' | 'setTimer'>,
): DirectoryMeter {
  const sizes = new Map<string, DirectorySize>();
  const dueAtMs = new Map<string, number>();
  let measuring: Promise<void> | undefined;
  const measureDue = async (paths: readonly string[]): Promise<void> => {
    for (const path of paths) {
      const beganMs = clock.monotonicMs();
      if (beganMs < (dueAtMs.get(path) ?? 0)) continue;
      const size = await measure(path).catch(() => undefined);
      if (size === undefined) sizes.delete(path);
      else sizes.set(path, size);
      const tookMs = clock.monotonicMs() - beganMs;
      dueAtMs.set(path, beganMs + Math.max(MEASURE_INTERVAL_MS, tookMs / TIME_SHARE));
    }
  };
  return async (paths) => {
    const wanted = new Set(paths);
    for (const path of dueAtMs.keys()) {
      if (wanted.has(path)) continue;
      dueAtMs.delete(path);
      sizes.delete(path);
    }
    const hasNew = paths.some((path) => !dueAtMs.has(path));
    const measured = (measuring ??= measureDue([...wanted]).finally(() => (measuring = undefined)));
    if (!hasNew) return sizes;
    await new Promise<void>((done) => {
      const timer = clock.setTimer(FIRST_SIZE_TIMEOUT_MS, done);
      void measured.then(done).finally(() => timer.cancel());
    });
    return sizes;
  };
}
