// Request totals for each server of the proxy, which tell one replica from the others. Pure.

import { fairShare } from '../../kinds/values/fair-share.ts';
import type { FailedRequest } from '../../objects/ingress/failed-requests.ts';
import { BOUNDS_MS, increaseOf, type TrafficReading } from './proxy-traffic.ts';
import { slotName, type LoadedSection } from './proxy-update.ts';

/** The most servers that one proxy has metrics for. Namespaces get equal shares. */
export const COUNTED_SERVERS_LIMIT = 1_000;

export interface ServerCounts {
  /** `NAMESPACE/SERVICE`. */
  readonly service: string;
  readonly address: string;
  readonly responses: number;
  /** The time until their headers, estimated from their latency buckets. */
  readonly seconds: number;
  /** Responses with 5xx. */
  readonly errors: number;
  /** Requests that ended without a response. */
  readonly unanswered: number;
  readonly isExcluded: boolean;
}

export interface ServerTotals {
  /** The servers that have had a request, by `NAMESPACE/SERVICE ADDRESS`. */
  readonly servers: ReadonlyMap<string, ServerCounts>;
  /** By `NAMESPACE/SERVICE`: the requests whose clients left before the response. */
  readonly abandoned: ReadonlyMap<string, number>;
}

export const NO_SERVER_TOTALS: ServerTotals = { servers: new Map(), abandoned: new Map() };

export type CountedSlots = Pick<LoadedSection, 'name' | 'service' | 'slots' | 'excluded'>;

const BUCKET_SECONDS = [...BOUNDS_MS, 2 * BOUNDS_MS.at(-1)!].map(
  (bound, i) => (bound + (BOUNDS_MS[i - 1] ?? 0)) / 2_000,
);

const keyOf = (service: string, address: string): string => `${service} ${address}`;

/** Without the servers that have left their sections, and those beyond the limit. */
function retained(
  servers: ReadonlyMap<string, ServerCounts>,
  sections: readonly CountedSlots[],
): ServerTotals['servers'] {
  const present = new Set(
    sections.flatMap(({ service = '', slots, excluded = [] }) =>
      [...slots.flatMap((slot) => slot?.address ?? []), ...excluded].map((one) =>
        keyOf(service, one),
      ),
    ),
  );
  const byNamespace = [
    ...Map.groupBy(
      [...servers].filter(([key]) => present.has(key)),
      ([key]) => key.split('/', 1)[0]!,
    ).values(),
  ];
  const demands = byNamespace.map(({ length }) => length);
  const share = fairShare(demands, COUNTED_SERVERS_LIMIT) || 1;
  return new Map(byNamespace.flatMap((own) => own.slice(0, share)).slice(0, COUNTED_SERVERS_LIMIT));
}

/** Adds what the proxy has counted between two readings, and the requests that have failed between them. */
export function addServerTraffic(
  totals: ServerTotals,
  sections: readonly CountedSlots[],
  [before, now]: readonly [TrafficReading, TrafficReading],
  failures: readonly FailedRequest[],
): ServerTotals {
  const servers = new Map<string, ServerCounts>(
    [...totals.servers].map(([key, counts]) => [key, { ...counts, isExcluded: false }]),
  );
  const abandoned = new Map<string, number>();
  const countsOf = (service: string, address: string): ServerCounts =>
    servers.get(keyOf(service, address)) ?? {
      service,
      address,
      responses: 0,
      seconds: 0,
      errors: 0,
      unanswered: 0,
      isExcluded: false,
    };
  const failuresBySection = Map.groupBy(failures, ({ section }) => section);
  for (const { name, service, slots, excluded = [] } of sections) {
    if (service === undefined) continue;
    for (const address of excluded)
      servers.set(keyOf(service, address), { ...countsOf(service, address), isExcluded: true });
    for (const [index, slot] of slots.entries()) {
      const key = `${name}/${slotName(index)}`;
      const buckets = now.slots.get(key);
      if (slot === undefined || buckets === undefined) continue;
      const added = increaseOf(buckets, before.pid === now.pid ? before.slots.get(key) : []);
      const counts = countsOf(service, slot.address);
      servers.set(keyOf(service, slot.address), {
        ...counts,
        responses: added.reduce((sum, count) => sum + count, counts.responses),
        seconds: added.reduce((sum, count, i) => sum + count * BUCKET_SECONDS[i]!, counts.seconds),
      });
    }
    const own = failuresBySection.get(name) ?? [];
    for (const { address, kind } of own) {
      if (address === undefined) continue;
      const counts = countsOf(service, address);
      const field = kind === 'error' ? 'errors' : 'unanswered';
      servers.set(keyOf(service, address), { ...counts, [field]: counts[field] + 1 });
    }
    const left = own.filter(({ kind }) => kind === 'abandoned').length;
    abandoned.set(service, (abandoned.get(service) ?? totals.abandoned.get(service) ?? 0) + left);
  }
  return { servers: retained(servers, sections), abandoned };
}
