// The charts of a workload: their PromQL queries, time ranges, units, and the lines for requests and limits.

import type { Container } from 'kubernetes-types/core/v1.d.ts';
import { amountOf, binaryBytesText } from '../../output/amounts.ts';
import { coresText, type RangeAnswer } from '../usage.ts';
import type { Workload } from '../workloads.ts';
import { templateOf } from './configuration.ts';

/** The time ranges, in seconds. */
export const RANGES: ReadonlyMap<string, number> = new Map([
  ['15m', 900],
  ['1h', 3_600],
  ['6h', 21_600],
  ['24h', 86_400],
  ['7d', 604_800],
  ['30d', 2_592_000],
]);
export const DEFAULT_RANGE = '1h';

const POINTS = 120;
const SCRAPE_SECONDS = 30;

export type Unit = 'requests' | 'percent' | 'seconds' | 'cores' | 'bytes' | 'bytes/s';

export interface ChartLine {
  readonly label: string;
  /** The name of a colour in the style sheet. */
  readonly colour: 'link' | 'soft' | 'well' | 'attention' | 'fault';
  /** A PromQL query with one series, or a constant such as a limit. */
  readonly source: string | number;
}

export interface Chart {
  readonly title: string;
  readonly unit: Unit;
  /** The first line gives the chart's headline figure. */
  readonly lines: readonly ChartLine[];
}

/** The steps of a range query, in seconds. */
export interface Steps {
  readonly start: number;
  readonly step: number;
  readonly count: number;
}

export function stepsOf(rangeSeconds: number, nowMs: number): Steps {
  const step = Math.max(SCRAPE_SECONDS, rangeSeconds / POINTS);
  const end = Math.floor(nowMs / 1_000 / SCRAPE_SECONDS) * SCRAPE_SECONDS;
  return { start: end - rangeSeconds, step, count: rangeSeconds / step + 1 };
}

export const timesOf = ({ start, step, count }: Steps): number[] =>
  Array.from({ length: count }, (_, at) => start + at * step);

export function rangePath(query: string, { start, step, count }: Steps): string {
  const end = start + (count - 1) * step;
  const form = new URLSearchParams({ query, start: `${start}`, end: `${end}`, step: `${step}` });
  return `/prometheus/api/v1/query_range?${form.toString()}`;
}

/** One value for each step, and null where there is none. */
export function valuesOf({ data }: RangeAnswer, steps: Steps): (number | null)[] {
  const known = new Map(data?.result?.[0]?.values);
  return timesOf(steps).map((time) => {
    const value = Number(known.get(time));
    return Number.isFinite(value) ? value : null;
  });
}

const short = (value: number): number =>
  value < 100 ? Number(value.toPrecision(2)) : Math.round(value);

export const FORMATS: Readonly<Record<Unit, (value: number) => string>> = {
  requests: (value) => `${short(value)}/s`,
  percent: (value) => `${short(value * 100)} %`,
  seconds: (value) => (value < 1 ? `${short(value * 1_000)} ms` : `${short(value)} s`),
  cores: coresText,
  bytes: binaryBytesText,
  'bytes/s': (value) => `${binaryBytesText(value)}/s`,
};

/** The axis of a chart without any load reaches this far. */
const SMALLEST_TOPS: Readonly<Record<Unit, number>> = {
  requests: 0.1,
  percent: 0.01,
  seconds: 0.01,
  cores: 0.01,
  bytes: 1_024 ** 2,
  'bytes/s': 1_024,
};

/** Round values for the vertical axis, from zero to at least `most`. */
export function ticksOf(unit: Unit, most: number): number[] {
  const top = Math.max(most, SMALLEST_TOPS[unit]);
  const least = top / 4;
  const decade = 10 ** Math.floor(Math.log10(least));
  const step = unit.startsWith('bytes')
    ? 2 ** Math.ceil(Math.log2(least))
    : decade * [1, 2, 5, 10].find((factor) => factor * decade >= least)!;
  return Array.from({ length: Math.ceil(top / step) + 1 }, (_, at) => at * step);
}

/** Names contain no special characters but dots. */
const pattern = (name: string): string => name.replaceAll('.', '[.]');

/** Generated pod names keep at least this many characters of their owner's name. */
const NAME_PREFIX_LENGTH = 40;

/** Sums `inner` for each pod that the workload has had, including pods that are gone. */
function perPod(workload: Workload, window: string, inner: (selector: string) => string): string {
  const { namespace, kind, name } = workload;
  if (kind === 'Pod') return `sum by (pod) (${inner(`{namespace="${namespace}",pod="${name}"}`)})`;
  const pods = `namespace="${namespace}",pod=~"${pattern(name.slice(0, NAME_PREFIX_LENGTH))}.*"`;
  const owner =
    kind === 'Deployment'
      ? `owner_kind="ReplicaSet",owner_name=~"${pattern(name)}-[^-]+"`
      : `owner_kind="${kind}",owner_name="${name}"`;
  const owned = `last_over_time(kube_pod_owner{${pods},${owner}}${window})`;
  return `sum by (pod) (${inner(`{${pods}}`)}) and on (pod) ${owned}`;
}

/** A pod has a limit only if all its containers have one. */
function boundsOf(workload: Workload, resource: string): readonly ChartLine[] {
  const { containers = [], initContainers = [] } = templateOf(workload).spec ?? {};
  const sidecars = initContainers.filter(({ restartPolicy }) => restartPolicy === 'Always');
  const sum = (of: (container: Container) => string | undefined, missing: number): number =>
    [...containers, ...sidecars].reduce(
      (all, one) => all + (amountOf(of(one) ?? '') ?? missing),
      0,
    );
  const limit = sum(({ resources }) => resources?.limits?.[resource], NaN);
  const request = sum(
    ({ resources }) => resources?.requests?.[resource] ?? resources?.limits?.[resource],
    0,
  );
  return [
    ...(request > 0 ? [{ label: 'request', colour: 'soft', source: request } as const] : []),
    ...(limit > 0 ? [{ label: 'limit', colour: 'fault', source: limit } as const] : []),
  ];
}

/** A range that has four samples, and leaves no gap between steps. */
const windowOf = (step: number): string =>
  `[${Math.max(4 * SCRAPE_SECONDS, step + SCRAPE_SECONDS)}s]`;

export function resourceCharts(workload: Workload, step: number): readonly Chart[] {
  const window = windowOf(step);
  const rate = (metric: string): string =>
    perPod(workload, window, (pods) => `rate(container_${metric}_total${pods}${window})`);
  const memory = perPod(
    workload,
    window,
    (pods) => `max_over_time(container_memory_working_set_bytes${pods}${window})`,
  );
  const spread = (query: string): readonly ChartLine[] =>
    workload.wanted > 1
      ? [
          { label: 'highest', colour: 'link', source: `max(${query})` },
          { label: 'average', colour: 'well', source: `avg(${query})` },
        ]
      : [{ label: 'used', colour: 'link', source: `max(${query})` }];
  const each = workload.wanted > 1 ? ' per pod' : '';
  return [
    {
      title: `CPU${each}`,
      unit: 'cores',
      lines: [...spread(rate('cpu_usage_seconds')), ...boundsOf(workload, 'cpu')],
    },
    {
      title: `Memory${each}`,
      unit: 'bytes',
      lines: [...spread(memory), ...boundsOf(workload, 'memory')],
    },
    {
      title: 'Network',
      unit: 'bytes/s',
      lines: [
        { label: 'sent', colour: 'link', source: `sum(${rate('network_transmit_bytes')})` },
        { label: 'received', colour: 'well', source: `sum(${rate('network_receive_bytes')})` },
      ],
    },
  ];
}

/** The requests through the ingress proxy to these Services. The label of a split route lists several Services. */
export function requestCharts(
  namespace: string,
  services: readonly string[],
  step: number,
): readonly Chart[] {
  const ours = `namespace="${namespace}",service=~"(.*,)?(${services.join('|')})(,.*)?"`;
  const window = windowOf(step);
  const rate = (more = ''): string =>
    `sum(rate(skein_ingress_requests_total{${ours}${more}}${window}))`;
  const share = (code: string): string => `${rate(`,code="${code}"`)} / ${rate()}`;
  const buckets = `sum by (le) (rate(skein_ingress_response_duration_seconds_bucket{${ours}}${window}))`;
  return [
    {
      title: 'Requests',
      unit: 'requests',
      lines: [{ label: 'all', colour: 'link', source: rate() }],
    },
    {
      title: 'Errors',
      unit: 'percent',
      lines: [
        { label: '5xx', colour: 'fault', source: share('5xx') },
        { label: '4xx', colour: 'soft', source: share('4xx') },
      ],
    },
    {
      title: 'Latency',
      unit: 'seconds',
      lines: [
        { label: 'p95', colour: 'link', source: `histogram_quantile(0.95, ${buckets})` },
        { label: 'median', colour: 'well', source: `histogram_quantile(0.5, ${buckets})` },
      ],
    },
  ];
}

/** A machine's use of its CPU, memory and network. The series of a federation have the label `zone`. */
export function machineCharts(node: string, zone: string, step: number): readonly Chart[] {
  const window = windowOf(step);
  const ours = `node="${node}",zone=~"${zone}|"`;
  const busy = `1 - avg(rate(node_cpu_seconds_total{${ours},mode="idle"}${window}))`;
  const ofPods = (inner: string): string => `sum(${inner})`;
  const traffic = (direction: string): string =>
    `sum(rate(node_network_${direction}_bytes_total{${ours},device!="lo"}${window}))`;
  const cpuOfPods = ofPods(`rate(container_cpu_usage_seconds_total{${ours}}${window})`);
  return [
    {
      title: 'CPU',
      unit: 'percent',
      lines: [
        { label: 'used', colour: 'link', source: busy },
        {
          label: 'by pods',
          colour: 'well',
          source: `${cpuOfPods} / count(node_cpu_seconds_total{${ours},mode="idle"})`,
        },
      ],
    },
    {
      title: 'Memory',
      unit: 'bytes',
      lines: [
        {
          label: 'used',
          colour: 'link',
          source: `sum(node_memory_MemTotal_bytes{${ours}}) - sum(node_memory_MemAvailable_bytes{${ours}})`,
        },
        {
          label: 'by pods',
          colour: 'well',
          source: ofPods(`container_memory_working_set_bytes{${ours}}`),
        },
        { label: 'installed', colour: 'soft', source: `sum(node_memory_MemTotal_bytes{${ours}})` },
      ],
    },
    {
      title: 'Network',
      unit: 'bytes/s',
      lines: [
        { label: 'sent', colour: 'link', source: traffic('transmit') },
        { label: 'received', colour: 'well', source: traffic('receive') },
      ],
    },
  ];
}
