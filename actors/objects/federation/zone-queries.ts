// Queries that one zone sends to another about its current state. They use the link service `offer`, where a zone of
// release 0.2.0 closes the stream.

import { z } from 'zod';
import { levelWith } from '../../../consensus/index.ts';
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
  /** Reachable zones that did not respond, and whose release may not know the query. */
  readonly outdated: readonly string[];
  /** All other zones that did not respond. */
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
      const { isReachable, report } = federation.zones().find(({ name }) => name === zone) ?? {};
      if (isReachable !== true) return { zone, isOutdated: false };
      const request = { zone, service: 'offer', ask, answer, withinMs: QUERY_TIMEOUT_MS } as const;
      const response = await requestFromZone(federation, clock, request);
      if (response.ok) return { zone, response };
      return { zone, isOutdated: (report?.level ?? Infinity) < levelWith('zone-reports') };
    }),
  );
  const without = (isOutdated: boolean): readonly string[] =>
    results.filter((result) => result.isOutdated === isOutdated).map(({ zone }) => zone);
  return {
    responses: new Map(
      results.flatMap(({ zone, response }) => (response ? [[zone, response.value] as const] : [])),
    ),
    outdated: without(true),
    missing: without(false),
  };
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
