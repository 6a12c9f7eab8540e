// Reads from the metrics of all ingress proxies how the requests for each Service have ended, and caches that.
//
// Two sums are read for all Services. Only those with something amiss get a timeline, which costs more.

import { createSingleFlight, type Clock, type Timer } from '../../../runtime/index.ts';
import type { Subject } from '../../objects/health/finding.ts';
import { GATEWAY_KINDS } from '../../objects/ingress/gateway/gateway-kinds.ts';
import type { ObjectView } from '../../objects/objects.ts';
import { labelValue, METRIC_NAME } from '../../promql/labels.ts';
import type { Matcher } from '../../promql/matchers.ts';
import type { LeafQuery, LeafSeries, LeafSource, Steps } from '../../promql/leaf.ts';
import { FASTEST_SLOW_SECONDS, SCRAPE_MS } from './comparison/traffic-shifts.ts';
import {
  NO_REQUESTS,
  slowerThan,
  totalOf,
  type Interval,
  type RequestCounts,
  type Traffic,
} from './symptoms/request-counts.ts';
import { TRAFFIC_WINDOW_MS } from './symptoms/traffic-symptoms.ts';

/** Holds the last two samples, even if one scrape was late. */
const LATEST_MS = 90_000;
const READING_TTL_MS = 5_000;
const POLL_INTERVAL_MS = 20_000;
/** A timeline has each scrape of the last half hour, and before that six hours in coarser steps. */
const FINE_MS = 1_800_000;
const COARSE_MS = 6 * 3_600_000;
const COARSE_STEP_MS = 900_000;
const TIMELINES_LIMIT = 100;
const FOLLOWED_MS = 60_000;

const ABANDONED = 'skein_ingress_abandoned_requests_total';
const METRICS = `${ABANDONED}|skein_ingress_(requests_total|response_duration_seconds_(count|bucket))`;
/** By the label `code`. The series without it counts the responses of pods. */
const COUNTED_AS: Readonly<Record<string, Exclude<keyof RequestCounts, 'within'>>> = {
  '1xx': 'successes',
  '2xx': 'successes',
  '3xx': 'redirects',
  '4xx': 'clientErrors',
  '5xx': 'serverErrors',
  '': 'fromPods',
};

export interface TrafficReadings {
  /** As of the last refresh. Undefined for a Service without requests. */
  readonly of: (service: Subject) => Traffic | undefined;
  /**
   * Resolves with whether the query succeeded. If not, the last reading stays, so that an outage does not seem to end.
   * The Services in `followed` get a timeline in any case.
   */
  readonly refresh: (followed?: readonly Subject[]) => Promise<boolean>;
  /** Refreshes periodically, and reports the Services that have or had something amiss. Returns a function that stops. */
  readonly watch: (changed: (services: readonly Subject[]) => void) => () => void;
}

/** Pods cannot export these series in the name of a proxy, because theirs have the label `pod`. */
export const ofProxies = (names: string): readonly Matcher[] => [
  { label: METRIC_NAME, operator: '=~', value: names },
  { label: 'pod', operator: '=', value: '' },
];

const queryOf = (
  apply: 'irate' | 'increase' | 'newest',
  rangeMs: number,
  steps: Steps,
  matchers: readonly Matcher[],
): LeafQuery => ({
  leaf: {
    matchers,
    apply,
    rangeMs,
    numbers: [],
    fold: {
      by: 'sum',
      labels: ['namespace', 'service', 'code', 'le', 'target_pod'],
      without: false,
      skipsZeros: true,
    },
  },
  steps,
});

/** By NAMESPACE/SERVICE. Services that split a route each get the series of the whole route. */
function byService(series: readonly LeafSeries[] = []): ReadonlyMap<string, readonly LeafSeries[]> {
  const entries = series.flatMap((one) =>
    labelValue(one.labels, 'service')
      .split(',')
      .map((name) => ({ key: `${labelValue(one.labels, 'namespace')}/${name}`, one })),
  );
  return new Map(
    [...Map.groupBy(entries, ({ key }) => key)].map(([key, own]) => [
      key,
      own.map(({ one }) => one),
    ]),
  );
}

function countsAt(series: readonly LeafSeries[] = [], step = 0, factor = 1): RequestCounts {
  const counts = { ...NO_REQUESTS, within: {} as Record<string, number> };
  for (const { labels, values } of series) {
    const count = Math.round((values[step] ?? 0) * factor);
    if (!(count > 0)) continue;
    const bound = labelValue(labels, 'le');
    const isAbandoned = labelValue(labels, METRIC_NAME) === ABANDONED;
    const field = isAbandoned ? 'abandoned' : COUNTED_AS[labelValue(labels, 'code')];
    if (bound !== '') counts.within[bound] = (counts.within[bound] ?? 0) + count;
    else if (field !== undefined) counts[field] += count;
  }
  return counts;
}

const intervalsOf = (
  series: readonly LeafSeries[] | undefined,
  { startMs, endMs, stepMs }: Steps,
  factor: number,
): readonly Interval[] =>
  Array.from({ length: (endMs - startMs) / stepMs + 1 }, (_, step) => ({
    ...countsAt(series, step, factor),
    startMs: startMs + (step - 1) * stepMs,
    endMs: startMs + step * stepMs,
  }));

const isAmiss = ({ recent, latest, excluded }: Traffic): boolean =>
  recent.serverErrors + recent.abandoned + excluded.length > 0 ||
  [recent, latest].some(
    (counts) =>
      slowerThan(counts, FASTEST_SLOW_SECONDS) > counts.fromPods / 10 + 1 ||
      counts.successes < 0.9 * totalOf(counts),
  );

type Readings = ReadonlyMap<string, Traffic>;
type Answer = (queries: readonly LeafQuery[]) => Promise<readonly (readonly LeafSeries[])[]>;

async function readSums(answer: Answer, nowMs: number): Promise<Readings> {
  const now = { startMs: nowMs, endMs: nowMs, stepMs: 0 };
  const bound: Matcher = { label: 'le', operator: '=~', value: `|${FASTEST_SLOW_SECONDS}` };
  const series = await answer([
    queryOf('irate', LATEST_MS, now, [...ofProxies(METRICS), bound]),
    queryOf('increase', TRAFFIC_WINDOW_MS, now, [...ofProxies(METRICS), bound]),
    queryOf('newest', LATEST_MS, now, ofProxies('skein_ingress_pod_excluded')),
  ]);
  const [latest, recent, excluded] = [0, 1, 2].map((index) => byService(series[index]));
  return new Map(
    [...recent!.keys(), ...excluded!.keys()].map((key) => [
      key,
      {
        latest: countsAt(latest!.get(key), 0, SCRAPE_MS / 1_000),
        recent: countsAt(recent!.get(key)),
        timeline: [],
        excluded: [
          ...new Set(excluded!.get(key)?.map(({ labels }) => labelValue(labels, 'target_pod'))),
        ],
      },
    ]),
  );
}

async function readTimelines(
  answer: Answer,
  nowMs: number,
  keys: readonly string[],
): Promise<ReadonlyMap<string, readonly Interval[]>> {
  const fine = { startMs: nowMs - FINE_MS + SCRAPE_MS, endMs: nowMs, stepMs: SCRAPE_MS };
  const endMs = nowMs - FINE_MS;
  const coarse = { startMs: endMs - COARSE_MS, endMs, stepMs: COARSE_STEP_MS };
  const namespaces = [...Map.groupBy(keys, (key) => key.split('/')[0]!)];
  const series = await answer(
    namespaces.flatMap(([namespace, own]) => {
      const names = own.map((key) => key.split('/')[1]).join('|');
      const matchers: readonly Matcher[] = [
        ...ofProxies(METRICS),
        { label: 'namespace', operator: '=', value: namespace },
        { label: 'service', operator: '=~', value: `(.*,)?(${names})(,.*)?` },
      ];
      return [
        queryOf('increase', COARSE_STEP_MS, coarse, matchers),
        queryOf('irate', LATEST_MS, fine, matchers),
      ];
    }),
  );
  return new Map(
    namespaces.flatMap(([, own], index) => {
      const [earlier, later] = [0, 1].map((part) => byService(series[2 * index + part]));
      return own.map((key) => [
        key,
        [
          ...intervalsOf(earlier!.get(key), coarse, 1),
          ...intervalsOf(later!.get(key), fine, SCRAPE_MS / 1_000),
        ],
      ]);
    }),
  );
}

const NO_TRAFFIC: Traffic = {
  latest: NO_REQUESTS,
  recent: NO_REQUESTS,
  timeline: [],
  excluded: [],
};
const keyOf = ({ namespace, name }: Subject): string => `${namespace}/${name}`;
const amissIn = (readings: Readings): readonly string[] =>
  [...readings]
    .filter(([, traffic]) => isAmiss(traffic))
    .sort(([, a], [, b]) => b.recent.serverErrors - a.recent.serverErrors)
    .map(([key]) => key);

export function createTrafficReadings(
  source: () => Pick<LeafSource, 'answer'>,
  view: Pick<ObjectView, 'count'>,
  clock: Clock,
): TrafficReadings {
  const once = createSingleFlight<void>();
  const answer: Answer = async (queries) => (await source().answer(queries)).series;
  let readings: Readings = new Map();
  let readMs: number | undefined;
  let isCurrent = false;
  /** When each followed Service was last asked for. Queries about other namespaces must not drop its timeline. */
  const askedMs = new Map<string, number>();

  async function read(followed: readonly string[]): Promise<Readings> {
    const nowMs = clock.wallMs();
    const hasRoutes = view.count('Ingress') + view.count(GATEWAY_KINDS.Gateway) > 0;
    const sums = new Map(hasRoutes ? await readSums(answer, nowMs) : []);
    const keys = [...new Set([...amissIn(sums), ...followed])].slice(0, TIMELINES_LIMIT);
    // The sums alone tell an outage.
    const timelines = await readTimelines(answer, nowMs, keys).catch(() => []);
    for (const [key, timeline] of timelines)
      sums.set(key, { ...(sums.get(key) ?? NO_TRAFFIC), timeline });
    return sums;
  }

  const refresh: TrafficReadings['refresh'] = async (subjects = []) => {
    const nowMs = clock.monotonicMs();
    const hasNew = subjects.some((subject) => !askedMs.has(keyOf(subject)));
    for (const subject of subjects) askedMs.set(keyOf(subject), nowMs);
    for (const [key, atMs] of askedMs) if (nowMs - atMs > FOLLOWED_MS) askedMs.delete(key);
    if (!hasNew && readMs !== undefined && nowMs - readMs < READING_TTL_MS) return isCurrent;
    const followed = [...askedMs.keys()];
    await once(followed.join(), async () => {
      const latest = await read(followed).catch(() => undefined);
      readings = latest ?? readings;
      isCurrent = latest !== undefined;
      readMs = clock.monotonicMs();
    });
    return isCurrent;
  };

  return {
    of: (service) => readings.get(keyOf(service)),
    refresh,
    watch: (changed) => {
      let timer: Timer | undefined;
      let reported: readonly string[] = [];
      const poll = async (): Promise<void> => {
        await refresh();
        if (timer === undefined) return;
        const keys = new Set([...reported, ...amissIn(readings)]);
        reported = amissIn(readings);
        const services = [...keys].map((key) => key.split('/') as [string, string]);
        if (keys.size > 0)
          changed(services.map(([namespace, name]) => ({ kind: 'Service', namespace, name })));
        timer = clock.setTimer(POLL_INTERVAL_MS, () => void poll());
      };
      timer = clock.setTimer(0, () => void poll());
      return () => {
        timer?.cancel();
        timer = undefined;
      };
    },
  };
}
