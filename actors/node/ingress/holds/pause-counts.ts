// Counts what visitors experience during a pause: the time in which one proxy holds a namespace's requests. Pure.

import type { WorkerActivity } from '../proxy-activity.ts';
import { TIME_MODULUS } from './hold-lines.ts';

export interface WorkerCounts {
  readonly waited: number;
  readonly unanswered: number;
  /** The failures of each section when the pause began or the worker started, and at the last reading. */
  readonly failures: ReadonlyMap<string, readonly [before: number, now: number]>;
}

export interface PauseCounts {
  /** By pid. A worker that has exited keeps its last reading. */
  readonly workers: ReadonlyMap<number, WorkerCounts>;
  /** When the first request came, by the wall clock. */
  readonly firstMs: number | undefined;
  readonly hasReading: boolean;
}

export const NO_COUNTS: PauseCounts = { workers: new Map(), firstMs: undefined, hasReading: false };

/** `nowMs` is the wall clock. */
export function withReading(
  counts: PauseCounts,
  key: string,
  reading: readonly WorkerActivity[],
  nowMs: number,
): PauseCounts {
  const workers = new Map(
    [...counts.workers].map(([pid, worker]) => [pid, { ...worker, unanswered: 0 }]),
  );
  let { firstMs } = counts;
  for (const { pid, pauses, servers, failures } of reading) {
    const known = workers.get(pid);
    const pause = pauses.get(key);
    const streams = servers.reduce((sum, server) => sum + server.streams, 0);
    const isNewWorker = counts.hasReading && known === undefined;
    const compared = [...failures].map(([section, now]) => {
      const before = known?.failures.get(section)?.[0] ?? (isNewWorker ? 0 : now);
      return [section, [before, now]] as const;
    });
    workers.set(pid, {
      waited: pause?.count ?? known?.waited ?? 0,
      unanswered: Math.max(0, (pause?.open ?? 0) - streams),
      failures: new Map([...(known?.failures ?? []), ...compared]),
    });
    if (pause === undefined || pause.firstMs === 0) continue;
    // HAProxy's clock may be a little ahead.
    const ageMs = ((nowMs - pause.firstMs + TIME_MODULUS / 2) % TIME_MODULUS) - TIME_MODULUS / 2;
    firstMs = Math.min(firstMs ?? Infinity, nowMs - ageMs);
  }
  return { workers, firstMs, hasReading: true };
}

export function totalsOf({ workers }: PauseCounts): {
  readonly waited: number;
  readonly failed: number;
  readonly unanswered: number;
} {
  const sum = (countOf: (worker: WorkerCounts) => number): number =>
    [...workers.values()].reduce((total, worker) => total + countOf(worker), 0);
  return {
    waited: sum(({ waited }) => waited),
    unanswered: sum(({ unanswered }) => unanswered),
    failed: sum(({ failures }) =>
      [...failures.values()].reduce((total, [before, now]) => total + now - before, 0),
    ),
  };
}
