// Reads and caches what a comparison needs: logs before and after the onset, failed requests, and metrics.

import { withTimeout, type Clock } from '../../../../runtime/index.ts';
import { readFailureText, type FailedRequest } from '../../../objects/ingress/failed-requests.ts';
import type { Subject } from '../../../objects/health/finding.ts';
import type { LeafSource } from '../../../promql/leaf.ts';
import { idOf } from '../alert.ts';
import { MINUTE_MS, type Onset } from '../symptoms/symptom.ts';
import type { LogSample } from './log-changes.ts';
import type { LogLine } from './log-templates.ts';
import { readMetrics, type MetricReadings } from './metric-readings.ts';
import type { Neighbour } from './neighbourhood.ts';

const LINES_LIMIT = 1_000;
const LOOKBACK_MS = 24 * 60 * MINUTE_MS;
/** A page asks again every few seconds. The logs of workloads without a symptom are many, and are read less often. */
const READING_TTL_MS = 15_000;
const SCAN_TTL_MS = 30_000;
const CACHED_LIMIT = 500;
/** The onset of a fault moves a little with each reading of the metrics. */
const ONSET_STEP_MS = 5_000;
const READ_TIMEOUT_MS = 4_000;

/** The newest lines, the oldest of them first. */
export type SearchLogs = (query: {
  readonly what: 'logs' | 'requests';
  readonly namespace: string;
  readonly pod?: string | undefined;
  readonly owner?: Pick<Subject, 'kind' | 'name'> | undefined;
  readonly sinceMs?: number | undefined;
  readonly untilMs?: number | undefined;
  readonly limit: number;
}) => Promise<readonly LogLine[]>;

export interface LoggedFailure extends Pick<FailedRequest, 'path'> {
  readonly beganMs: number;
}

/** Each resolves with undefined if it fails or takes too long. A late result serves the next request. */
export interface ComparisonReadings {
  readonly logsAround: (workload: Subject, splitMs: number) => Promise<LogSample | undefined>;
  /** The newest lines are all in `after`. */
  readonly newestLogs: (workload: Subject) => Promise<LogSample | undefined>;
  /** The failed requests of a Service around the onset. */
  readonly failures: (
    service: Subject,
    onset: Onset,
  ) => Promise<readonly LoggedFailure[] | undefined>;
  readonly metrics: (
    workloads: readonly Neighbour[],
    sinceMs: number,
  ) => Promise<MetricReadings | undefined>;
}

export function createComparisonReadings(
  search: SearchLogs,
  series: () => Pick<LeafSource, 'answer'>,
  clock: Clock,
): ComparisonReadings {
  const cache = new Map<string, { untilMs: number; readonly result: Promise<unknown> }>();

  function cached<T>(key: string, ttlMs: number, read: () => Promise<T>): Promise<T | undefined> {
    for (const [known, { untilMs }] of cache)
      if (untilMs <= clock.monotonicMs() || cache.size > CACHED_LIMIT) cache.delete(known);
    if (!cache.has(key)) {
      const entry = { untilMs: Infinity, result: read().catch(() => undefined) };
      cache.set(key, entry);
      void entry.result.then(() => {
        entry.untilMs = clock.monotonicMs() + ttlMs;
        // Log lines take memory, which an idle peer must get back.
        clock.setTimer(ttlMs, () => void (cache.get(key) === entry && cache.delete(key)));
      });
    }
    return withTimeout(clock, READ_TIMEOUT_MS, cache.get(key)!.result as Promise<T | undefined>);
  }

  const linesOf = (
    { kind, namespace, name }: Subject,
    sinceMs: number,
    untilMs?: number,
  ): Promise<readonly LogLine[]> =>
    search({
      what: 'logs',
      namespace,
      ...(kind === 'Pod' ? { pod: name } : { owner: { kind, name } }),
      sinceMs,
      ...(untilMs !== undefined && { untilMs }),
      limit: LINES_LIMIT,
    });

  async function sampleOf(
    workload: Subject,
    sinceMs: number,
    before: Promise<readonly LogLine[]> | readonly LogLine[],
  ): Promise<LogSample> {
    const readMs = clock.wallMs();
    const [earlier, after] = await Promise.all([before, linesOf(workload, sinceMs)]);
    const completeSinceMs = after.length < LINES_LIMIT ? sinceMs : after[0]!.atMs;
    return { before: earlier, after, completeSinceMs, readMs };
  }

  return {
    logsAround: (workload, atMs) => {
      const splitMs = atMs - (atMs % ONSET_STEP_MS);
      return cached(`logs ${idOf(workload)} ${splitMs}`, READING_TTL_MS, () =>
        sampleOf(workload, splitMs, linesOf(workload, splitMs - LOOKBACK_MS, splitMs)),
      );
    },
    newestLogs: (workload) =>
      cached(`newest ${idOf(workload)}`, SCAN_TTL_MS, () =>
        sampleOf(workload, clock.wallMs() - LOOKBACK_MS, []),
      ),
    failures: (service, { earliestMs, latestMs }) =>
      cached(`failures ${idOf(service)}`, READING_TTL_MS, async () => {
        const { namespace, name: pod } = service;
        const times = { sinceMs: earliestMs, untilMs: latestMs + 3 * MINUTE_MS };
        const lines = await search({
          what: 'requests',
          namespace,
          pod,
          ...times,
          limit: 5 * LINES_LIMIT,
        });
        return lines.flatMap(({ atMs, text }) => {
          const failure = readFailureText(text);
          return failure === undefined
            ? []
            : { path: failure.path, beganMs: atMs - failure.durationMs };
        });
      }),
    metrics: (workloads, sinceMs) =>
      cached(`metrics ${workloads.map(idOf).join()}`, READING_TTL_MS, () =>
        readMetrics(series(), workloads, sinceMs, clock.wallMs()),
      ),
  };
}
