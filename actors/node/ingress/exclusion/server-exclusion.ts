// Outlier detection: keeps visitors from a replica that has stopped answering, until it answers a request of this peer.
//
//   in use --answers nothing, while others do--> excluded --answers a probe, and its time is over--> in use

import { spawnLoop, type Clock, type Spawn } from '../../../../runtime/index.ts';
import type { RequestProxy } from '../../../objects/ingress/proxy-response.ts';
import { mainRoute, urlAtPod } from '../holds/pod-responses.ts';
import type { ServedProxy } from '../holds/served-proxy.ts';
import type { HttpProxy } from '../http-proxy.ts';
import type { ProxySection, ProxyServer } from '../proxy-site.ts';
import type { TrafficTotals } from '../proxy-traffic.ts';
import { findStalled, type ServerMarks } from './stalled-servers.ts';

const BUSY_INTERVAL_MS = 5_000;
const IDLE_INTERVAL_MS = 30_000;
/** A section is watched for this long after its last response. */
const BUSY_MS = 60_000;
const PROBE_TIMEOUT_MS = 4_000;
/** A server may answer probes and no visitors. Each time that it stalls again, it stays excluded this much longer. */
const BACKOFF_MS = 30_000;
const BACKOFF_LIMIT_MS = 300_000;
/** The most sections that are watched at a time, and the most servers that are excluded. */
const WATCHED_LIMIT = 100;

interface Exclusion extends Pick<ProxyServer, 'address' | 'port'> {
  /** `NAMESPACE/SERVICE`. */
  readonly service: string;
  readonly isOver: boolean;
  readonly earliestEndMs: number;
  /** How often it was excluded before. */
  readonly repeats: number;
}

/** Takes the wanted sections, and returns them without the excluded servers. No section loses all of its servers. */
export type ExcludeServers = (sections: readonly ProxySection[]) => readonly ProxySection[];

export interface ExclusionDependencies {
  readonly proxy: Pick<HttpProxy, 'traffic' | 'activity'>;
  readonly routes: ServedProxy['routes'];
  readonly sendRequest: RequestProxy | undefined;
  /** Called when the excluded servers have changed. */
  readonly changed: () => void;
  readonly clock: Clock;
  readonly spawn: Spawn;
}

const keyOf = (service: string | undefined, address: string): string => `${service} ${address}`;

export function startServerExclusion(deps: ExclusionDependencies): ExcludeServers {
  const { proxy, routes, sendRequest, changed, clock, spawn } = deps;
  const exclusions = new Map<string, Exclusion>();
  /** By `NAMESPACE/SERVICE`: when its totals were last seen to grow. */
  const activeMs = new Map<string, number>();
  let replicated: readonly ProxySection[] = [];
  let totals: TrafficTotals = new Map();
  let seen: { readonly pid: number; readonly marks: ServerMarks } | undefined;

  const excluded = (): readonly Exclusion[] =>
    [...exclusions.values()].filter(({ isOver }) => !isOver);

  async function busySections(): Promise<readonly ProxySection[]> {
    const before = totals;
    totals = (await proxy.traffic?.()) ?? before;
    const nowMs = clock.monotonicMs();
    for (const [service, counts] of totals)
      if (counts.some((count, i) => count > (before.get(service)?.[i] ?? 0)))
        activeMs.set(service, nowMs);
    for (const [service, atMs] of activeMs) if (nowMs - atMs > BUSY_MS) activeMs.delete(service);
    return replicated.filter(({ service }) => activeMs.has(service!)).slice(0, WATCHED_LIMIT);
  }

  async function excludeStalled(busy: readonly ProxySection[]): Promise<void> {
    const [worker] = (await proxy.activity?.(busy.map(({ name }) => name))) ?? [];
    if (worker === undefined) return;
    const nowMs = clock.monotonicMs();
    const earlier = seen?.pid === worker.pid ? seen.marks : new Map<never, never>();
    const { marks, stalled } = findStalled(earlier, worker.servers, nowMs);
    seen = { pid: worker.pid, marks };
    for (const { section, address } of stalled) {
      const { service, servers = [] } = busy.find(({ name }) => name === section) ?? {};
      const server = servers.find((one) => one.address === address);
      const last = exclusions.get(keyOf(service, address));
      if (server === undefined || last?.isOver === false || excluded().length >= WATCHED_LIMIT)
        continue;
      const isRepeat = last !== undefined && nowMs - last.earliestEndMs < BACKOFF_LIMIT_MS;
      const repeats = isRepeat ? last.repeats + 1 : 0;
      const earliestEndMs = nowMs + Math.min(repeats * BACKOFF_MS, BACKOFF_LIMIT_MS);
      const exclusion = { service: service!, address, port: server.port, isOver: false };
      exclusions.set(keyOf(service, address), { ...exclusion, repeats, earliestEndMs });
      changed();
    }
  }

  /** Any response counts. A probe may not reach the server, or not speak its protocol, so visitors try it again too. */
  async function answers({
    service: key,
    address,
    port,
    earliestEndMs,
  }: Exclusion): Promise<boolean> {
    const [namespace = '', services = ''] = key.split('/');
    const route = services
      .split(',')
      .flatMap((service) => mainRoute(routes(), { namespace, service }) ?? [])[0];
    const overdueMs = clock.monotonicMs() - earliestEndMs;
    if (route === undefined || sendRequest === undefined) return overdueMs >= BACKOFF_MS;
    if (overdueMs >= BACKOFF_LIMIT_MS) return true;
    const target = { address, port, timeoutMs: PROBE_TIMEOUT_MS };
    return !('error' in (await sendRequest(urlAtPod(route), target)));
  }

  async function readmit(exclusion: Exclusion): Promise<void> {
    const key = keyOf(exclusion.service, exclusion.address);
    const isDue = clock.monotonicMs() >= exclusion.earliestEndMs;
    if (!isDue || !(await answers(exclusion)) || exclusions.get(key) !== exclusion) return;
    exclusions.set(key, { ...exclusion, isOver: true, earliestEndMs: clock.monotonicMs() });
    changed();
  }

  const loop = spawnLoop(spawn, 'server-exclusion', {
    step: async () => {
      if (replicated.length === 0) return undefined;
      await Promise.all(excluded().map(readmit));
      const busy = await busySections();
      if (busy.length > 0) await excludeStalled(busy);
      return busy.length + excluded().length > 0 ? BUSY_INTERVAL_MS : IDLE_INTERVAL_MS;
    },
  });

  return (sections) => {
    const wasWatching = replicated.length > 0;
    replicated = sections.filter(
      ({ service, servers }) => service !== undefined && servers.length > 1,
    );
    if (!wasWatching && replicated.length > 0) loop.wake();
    if (exclusions.size === 0) return sections;
    const present = new Set(
      replicated.flatMap(({ service, servers }) =>
        servers.map(({ address }) => keyOf(service, address)),
      ),
    );
    for (const key of exclusions.keys()) if (!present.has(key)) exclusions.delete(key);
    return sections.map((section) => {
      const isExcluded = ({ address }: ProxyServer): boolean =>
        exclusions.get(keyOf(section.service, address))?.isOver === false;
      const servers = section.servers.filter((server) => !isExcluded(server));
      const addresses = section.servers.filter(isExcluded).map(({ address }) => address);
      return servers.length === 0 || addresses.length === 0
        ? section
        : { ...section, servers, excluded: addresses };
    });
  };
}
