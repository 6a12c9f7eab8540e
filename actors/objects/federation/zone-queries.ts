// Queries that one zone sends to another about its current state. They use the link service `offer`.

import { z } from 'zod';
import { requestFromZone, type FederationLinks } from '../../../mesh/index.ts';
import type { Clock } from '../../../runtime/index.ts';

const QUERY_TIMEOUT_MS = 3_000;

export const zoneQuery = z.object({
  /**
   * `failover` is about the zone, `budget` about a PodDisruptionBudget, `metrics` about an autoscaler's pods,
   * `volumes` about a standby's snapshots, and `readiness` about the capacity and images for a failover. `holds` passes
   * `request` on to the proxies of the zone. `spread` asks whether the zone would refuse a spread from the home zone `name`.
   */
  query: z.enum([
    'failover',
    'budget',
    'metrics',
    'volumes',
    'schedule',
    'readiness',
    'holds',
    'spread',
  ]),
  request: z.unknown().optional(),
  /** `schedule` asks for a vote that the home zone of this term may trigger the CronJobs that are due at this time. */
  term: z.int().optional(),
  dueMs: z.int().optional(),
  namespace: z.string().max(253).default(''),
  name: z.string().max(253).default(''),
});
export type ZoneQuery = z.infer<typeof zoneQuery>;

export interface ZoneQueryDependencies {
  readonly federation: Pick<FederationLinks, 'zones' | 'open'>;
  readonly clock: Clock;
}

export interface ZoneResponses<T> {
  readonly responses: ReadonlyMap<string, T>;
  /** The zones that did not respond. */
  readonly missing: readonly string[];
}

/** Sends the query to these zones at once. */
export async function queryZones<T>(
  { federation, clock }: ZoneQueryDependencies,
  zones: readonly string[],
  ask: z.input<typeof zoneQuery>,
  answer: z.ZodType<T>,
): Promise<ZoneResponses<T>> {
  const results = await Promise.all(
    zones.map(async (zone) => {
      if (!federation.zones().some(({ name, isReachable }) => name === zone && isReachable))
        return [];
      const request = { zone, service: 'offer', ask, answer, withinMs: QUERY_TIMEOUT_MS } as const;
      const response = await requestFromZone(federation, clock, request);
      return response.ok ? [[zone, response.value] as const] : [];
    }),
  );
  const responses = new Map(results.flat());
  return { responses, missing: zones.filter((zone) => !responses.has(zone)) };
}

/** The response to the query `spread`. */
export const spreadResponse = z.object({ isRefused: z.boolean() });

const zoneNames = z.array(z.string().max(253)).max(64);

/** The response to the query `failover`. */
export const failoverReport = z.object({
  /** The zones whose replicas the responding zone runs, or ran a moment ago. */
  covers: zoneNames,
  /** Whether the responding zone has a receiver for alerts. */
  hasReceiver: z.boolean(),
  /** The zones about which its alert `zone-unreachable` is firing. */
  alertsAbout: zoneNames,
});
export type FailoverReport = z.infer<typeof failoverReport>;
