// Reads what the pods of a namespace have counted since the onset of a fault: their requests, and their limits.

import { labelValue, METRIC_NAME } from '../../../promql/labels.ts';
import type { LeafFunction, LeafQuery, LeafSeries, LeafSource } from '../../../promql/leaf.ts';
import type { Matcher } from '../../../promql/matchers.ts';
import { ofProxies } from '../traffic-readings.ts';
import type { PodRequests } from './differences.ts';
import type { LimitReadings } from './limits-reached.ts';
import type { Neighbour } from './neighbourhood.ts';

/** Counters are read for at least two scrapes. The last minutes tell enough about a fault that has lasted longer. */
const RANGE_MS = [75_000, 900_000] as const;

export interface MetricReadings extends LimitReadings {
  readonly requests: (namespace: string, pod: string) => PodRequests;
}

const THROTTLING = 'container_cpu_cfs_(throttled_)?periods_total';
const EVENTS = 'container_(oom_events|refused_forks)_total';
const GAUGES =
  'container_(tasks_state|memory_working_set_bytes)|kubelet_volume_stats_(available|capacity)_bytes';
const LABELS = ['namespace', 'pod', 'target_pod', 'container', 'persistentvolumeclaim'];

const oneOf = (label: string, values: readonly string[]): Matcher => ({
  label,
  operator: '=~',
  value: [...new Set(values)].map((value) => value.replaceAll('.', '[.]')).join('|'),
});

/** By the metric's name and the values of `LABELS`. */
function totalsOf(
  series: readonly LeafSeries[] = [],
): (name: string, ...labels: readonly string[]) => number {
  const totals = new Map<string, number>();
  for (const { labels, values } of series) {
    const key = [METRIC_NAME, ...LABELS]
      .flatMap((label) => labelValue(labels, label) || [])
      .join(' ');
    totals.set(key, (totals.get(key) ?? 0) + Math.max(0, values[0] ?? 0));
  }
  return (...parts) => totals.get(parts.join(' ')) ?? 0;
}

export async function readMetrics(
  source: Pick<LeafSource, 'answer'>,
  workloads: readonly Neighbour[],
  sinceMs: number,
  nowMs: number,
): Promise<MetricReadings> {
  const rangeMs = Math.min(RANGE_MS[1], Math.max(RANGE_MS[0], nowMs - sinceMs));
  const steps = { startMs: nowMs, endMs: nowMs, stepMs: 0 };
  const query = (
    apply: LeafFunction,
    matchers: readonly Matcher[],
    isFolded = true,
  ): LeafQuery => ({
    leaf: {
      matchers,
      apply,
      rangeMs: apply === 'newest' ? RANGE_MS[0] : rangeMs,
      numbers: [],
      fold: isFolded ? { by: 'sum', labels: LABELS, without: false, skipsZeros: true } : undefined,
    },
    steps,
  });
  const namespaces = oneOf(
    'namespace',
    workloads.map(({ namespace }) => namespace),
  );
  const named = (names: string, job: string): readonly Matcher[] => [
    { label: METRIC_NAME, operator: '=~', value: names },
    { label: 'job', operator: '=', value: job },
  ];
  const nodes = workloads.flatMap(({ pods }) => pods.flatMap(({ spec }) => spec?.nodeName ?? []));
  const { series } = await source.answer([
    query('increase', [...ofProxies('skein_ingress_pod_.*_total'), namespaces]),
    query('increase', [...named(`${THROTTLING}|${EVENTS}`, 'kubelet'), namespaces]),
    query('newest', [...named(`${GAUGES}|${EVENTS}`, 'kubelet'), namespaces]),
    query(
      'newest',
      [...named('node_filesystem_(avail|size)_bytes', 'node-exporter'), oneOf('node', nodes)],
      false,
    ),
  ]);
  const requested = totalsOf(series[0]);
  const added = totalsOf(series[1]);
  const newest = totalsOf(series[2]);
  const fileSystems = (node: string, metric: string): ReadonlyMap<string, number> =>
    new Map(
      (series[3] ?? [])
        .filter(
          ({ labels }) =>
            labelValue(labels, 'node') === node && labelValue(labels, METRIC_NAME) === metric,
        )
        .map(({ labels, values }) => [
          labelValue(labels, 'mountpoint'),
          Math.max(0, values[0] ?? 0),
        ]),
    );
  const usedShare = (free: number, size: number): number => (size >= 1 ? 1 - free / size : 0);
  return {
    requests: (namespace, pod) => {
      const of = (name: string): number =>
        requested(`skein_ingress_pod_${name}_total`, namespace, pod);
      return {
        responses: of('responses'),
        errors: of('errors'),
        unanswered: of('unanswered'),
        seconds: of('response_seconds'),
      };
    },
    container: ({ metadata: { namespace, name, creationTimestamp } }, container) => {
      const labels = [namespace, name, container];
      // An increase lacks what a new pod had counted before its first scrape.
      const counted =
        Date.parse(creationTimestamp ?? '') >= nowMs - rangeMs - RANGE_MS[0] ? newest : added;
      return {
        cpuPeriods: added('container_cpu_cfs_periods_total', ...labels),
        throttledPeriods: added('container_cpu_cfs_throttled_periods_total', ...labels),
        oomKills: counted('container_oom_events_total', ...labels),
        refusedForks: counted('container_refused_forks_total', ...labels),
        stoppedProcesses: newest('container_tasks_state', ...labels),
        memoryBytes: newest('container_memory_working_set_bytes', ...labels),
      };
    },
    fullness: ({ kind, namespace, name }) => {
      const stat = (what: string): number =>
        newest(`kubelet_volume_stats_${what}_bytes`, namespace, name);
      if (kind !== 'Node') return usedShare(stat('available'), stat('capacity'));
      const free = fileSystems(name, 'node_filesystem_avail_bytes');
      const sizes = [...fileSystems(name, 'node_filesystem_size_bytes')];
      return Math.max(0, ...sizes.map(([path, size]) => usedShare(free.get(path) ?? size, size)));
    },
  };
}
