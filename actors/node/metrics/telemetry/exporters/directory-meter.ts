// Measures directories in the background, one at a time, and remembers the results: counting files can take minutes.

import type { Clock } from '../../../../../runtime/index.ts';

export interface DirectorySize {
  readonly bytes: number;
  readonly inodes: number;
}

/** A directory is measured at most this often, and measuring it takes at most this share of the time. */
const MEASURE_INTERVAL_MS = 60_000;
const TIME_SHARE = 0.02;

/** Returns the last known sizes of these paths, starts the measurements that are due, and forgets other paths. */
export type DirectoryMeter = (paths: readonly string[]) => ReadonlyMap<string, DirectorySize>;

export function createDirectoryMeter(
  measure: (path: string) => Promise<DirectorySize>,
  clock: Pick<Clock, 'monotonicMs'>,
): DirectoryMeter {
  const sizes = new Map<string, DirectorySize>();
  const dueAtMs = new Map<string, number>();
  let isMeasuring = false;
  const measureDue = async (paths: readonly string[]): Promise<void> => {
    isMeasuring = true;
    for (const path of paths) {
      const beganMs = clock.monotonicMs();
      if (beganMs < (dueAtMs.get(path) ?? 0)) continue;
      const size = await measure(path).catch(() => undefined);
      if (size === undefined) sizes.delete(path);
      else sizes.set(path, size);
      const tookMs = clock.monotonicMs() - beganMs;
      dueAtMs.set(path, beganMs + Math.max(MEASURE_INTERVAL_MS, tookMs / TIME_SHARE));
    }
    isMeasuring = false;
  };
  return (paths) => {
    const wanted = new Set(paths);
    for (const path of dueAtMs.keys()) {
      if (wanted.has(path)) continue;
      dueAtMs.delete(path);
      sizes.delete(path);
    }
    if (!isMeasuring) void measureDue([...wanted]);
    return sizes;
  };
}
