// Request metrics of the ingress proxy: the rules that count requests, and the totals of each Service. Pure.
//
// HAProxy counts the responses of each section by status class. It has no histograms, so a stick table counts them by
// section, latency bucket and server. Both start at zero in each new worker, and the totals add up their increases.

import { fairShare } from '../../kinds/values/fair-share.ts';
import type { HttpBackend } from '../../objects/ingress/http-routes.ts';

/** The most Services that one proxy has metrics for. Namespaces get equal shares. */
export const COUNTED_SERVICES_LIMIT = 500;
/** The most Services that a `service` label lists. */
const SPLIT_LIMIT = 16;

export const CLASSES = ['1xx', '2xx', '3xx', '4xx', '5xx'] as const;
const SERVER_ERRORS = CLASSES.indexOf('5xx');
export const BOUNDS_MS = [5, 10, 25, 50, 100, 250, 500, 1_000, 2_500, 5_000, 10_000] as const;
const TABLE = 'latency';

export const LATENCY_MAP = 'latency.map';
/** Maps milliseconds to the index of their bucket. */
export const LATENCY_MAP_TEXT: string = BOUNDS_MS.map(
  (bound, i) => `${(BOUNDS_MS[i - 1] ?? -1) + 1}:${bound} ${i}\n`,
).join('');

export const ARRIVAL_RULE = 'http-request set-var(txn.began) date(0,ms)';

/** The first rules of the HTTP frontend. Routes use the counter `sc0` for their rate limits. */
export const LATENCY_RULES: readonly string[] = [
  ARRIVAL_RULE,
  `http-response set-var(txn.bucket) date(0,ms),sub(txn.began),map_int(${LATENCY_MAP},${BOUNDS_MS.length})`,
  'http-response set-var(txn.server) srv_name',
  `http-response track-sc1 be_name,concat(/,txn.bucket),concat(/,txn.server) table ${TABLE}`,
];

/** Only the entries in use take memory. A key is a section's name, of at most 146 characters, a bucket and a slot. */
export const LATENCY_TABLE: readonly string[] = [
  `backend ${TABLE}`,
  '  stick-table type string len 160 size 100k store http_req_cnt',
];

/** Prints the worker's pid, the statistics of all sections, and the stick table. */
export const TRAFFIC_COMMAND: string = `show info;show stat -1 2 -1;show table ${TABLE}`;

/**
 * `NAMESPACE/SERVICE` under which the requests to these backends are counted. HAProxy counts per section, so Services
 * that split a route are counted together, as `NAMESPACE/A,B`. Undefined if the counts would belong to no single
 * namespace, and for subrequests to an authentication server.
 */
export function countedServiceOf(backends: readonly HttpBackend[]): string | undefined {
  const used = backends.filter(({ weight }) => weight > 0);
  const namespace = used[0]?.namespace;
  const names = [...new Set(used.map(({ service }) => service))].sort();
  if (namespace === undefined || names.length > SPLIT_LIMIT) return undefined;
  const isOwn = used.every((one) => one.namespace === namespace && one.isAuthServer !== true);
  return isOwn ? `${namespace}/${names.join(',')}` : undefined;
}

/** One count for each status class, followed by one for each latency bucket. */
type Counts = readonly number[];

const noCounts = (): number[] =>
  Array.from({ length: CLASSES.length + BOUNDS_MS.length + 1 }, () => 0);

/** The counters of one worker process, by section. */
export interface TrafficReading {
  readonly pid: number;
  readonly sections: ReadonlyMap<string, Counts>;
  /** By `SECTION/SLOT`: one count for each latency bucket. */
  readonly slots: ReadonlyMap<string, Counts>;
}

/** The counts of each Service, by `NAMESPACE/SERVICE`. */
export type TrafficTotals = ReadonlyMap<string, Counts>;

/** A proxy that an earlier release has started names no slot. */
const TABLE_ENTRY = / key=([^\s/]+)\/(\d+)(?:\/(\S*))? .*http_req_cnt=(\d+)/g;

/** Reads a column of one line of `show stat`. An empty cell is 0. */
export type StatRow = (column: string) => number;

/**
 * The requests of an HTTP section that have ended with a status of 500 or more, or without any. If a pod closes its
 * connection without a response, HAProxy sends 502 only for the first request of an HTTP/1 connection. It refuses any
 * other request, such as each one over HTTP/2, and neither logs nor counts that.
 */
export function serverErrorsOf(section: StatRow): number {
  const answered = [...CLASSES, 'other'].reduce((sum, one) => sum + section(`hrsp_${one}`), 0);
  return section('hrsp_5xx') + Math.max(0, section('stot') - section('scur') - answered);
}

/** Parses the output of `TRAFFIC_COMMAND`. Undefined if the output is incomplete. */
export function parseTraffic(text: string): TrafficReading | undefined {
  const pid = /^Pid: (\d+)$/m.exec(text)?.[1];
  const columns = /^# (pxname,.*)$/m.exec(text)?.[1]?.split(',');
  if (pid === undefined || columns === undefined || !text.endsWith('\n\n')) return undefined;
  if (!text.includes(`# table: ${TABLE},`)) return undefined;
  const first = columns.indexOf('hrsp_1xx');
  const sections = new Map<string, number[]>();
  for (const [line, name] of text.matchAll(/^([^,\n]+),BACKEND,.*/gm)) {
    // The last column that is needed, hrsp_other, follows those of the classes.
    const cells = line.split(',', first + CLASSES.length + 1);
    const counts = Object.assign(
      noCounts(),
      cells.slice(first, first + CLASSES.length).map(Number),
    );
    const isHttp = cells[first] !== '';
    if (isHttp)
      counts[SERVER_ERRORS] = serverErrorsOf((column) =>
        Number(cells[columns.indexOf(column)] ?? 0),
      );
    sections.set(name!, counts);
  }
  const slots = new Map<string, number[]>();
  for (const [, name, bucket, slot, count] of text.matchAll(TABLE_ENTRY)) {
    const counts = sections.get(name!);
    if (counts === undefined) continue;
    counts[CLASSES.length + Number(bucket)]! += Number(count);
    const ofSlot = slots.get(`${name}/${slot}`) ?? noCounts().slice(CLASSES.length);
    slots.set(`${name}/${slot}`, ofSlot.with(Number(bucket), Number(count)));
  }
  return { pid: Number(pid), sections, slots };
}

interface CountedSection {
  readonly name: string;
  readonly service?: string;
}

/** The Services that get metrics, with their totals so far. Totals of other Services are dropped. */
export function retainTotals(
  totals: TrafficTotals,
  sections: readonly CountedSection[],
): TrafficTotals {
  const byNamespace = new Map<string, string[]>();
  // Services that have metrics keep them when others are added.
  const wanted = new Set(sections.flatMap(({ service }) => service ?? []));
  for (const service of new Set([...totals.keys(), ...wanted])) {
    if (!wanted.has(service)) continue;
    const [namespace] = service.split('/', 1) as [string];
    if (!byNamespace.has(namespace)) byNamespace.set(namespace, []);
    byNamespace.get(namespace)!.push(service);
  }
  const lists = [...byNamespace.values()];
  const demands = lists.map(({ length }) => length);
  const share = fairShare(demands, COUNTED_SERVICES_LIMIT) || 1;
  const counted = lists.flatMap((list) => list.slice(0, share)).slice(0, COUNTED_SERVICES_LIMIT);
  return new Map(counted.map((service) => [service, totals.get(service) ?? noCounts()]));
}

/** A stick table's counters wrap at 32 bits, and a full table drops its oldest entries. */
export const increaseOf = (counts: Counts, earlier: Counts = []): Counts =>
  counts.map((count, i) => (count < (earlier[i] ?? 0) ? count : count - (earlier[i] ?? 0)));

/** `serverErrorsOf` combines counters that HAProxy does not read at one instant, so it can fall by one without a wrap. */
function sectionIncreaseOf(counts: Counts, earlier: Counts = []): Counts {
  const errors = Math.max(0, counts[SERVER_ERRORS]! - (earlier[SERVER_ERRORS] ?? 0));
  return increaseOf(counts, earlier).with(SERVER_ERRORS, errors);
}

/** Whether a section has had a response with 4xx or 5xx between two readings. A client that leaves counts as 4xx. */
export const hasFailures = (before: TrafficReading, now: TrafficReading): boolean =>
  [...now.sections].some(([name, counts]) =>
    sectionIncreaseOf(counts, before.pid === now.pid ? before.sections.get(name) : [])
      .slice(CLASSES.indexOf('4xx'), CLASSES.length)
      .some((increase) => increase > 0),
  );

/** Adds what the proxy has counted between two readings. */
export function addTraffic(
  totals: TrafficTotals,
  sections: readonly CountedSection[],
  before: TrafficReading,
  now: TrafficReading,
): TrafficTotals {
  const next = new Map(totals);
  for (const { name, service = '' } of sections) {
    const total = next.get(service);
    const counts = now.sections.get(name);
    if (total === undefined || counts === undefined) continue;
    const earlier = before.pid === now.pid ? before.sections.get(name) : undefined;
    next.set(
      service,
      sectionIncreaseOf(counts, earlier).map((increase, i) => total[i]! + increase),
    );
  }
  return next;
}
