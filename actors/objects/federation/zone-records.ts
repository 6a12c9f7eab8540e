// The records about spread workloads in a zone's store. Each has one writer, and readers in several features.
//
//   shares      replicas per zone, and their failover targets   decided by the home zone, mirrored by the others
//   counts      the replicas that another zone has reported     written by mirroring
//   standings   which zones are unreachable or returning        written by the zone failover duty

import { z } from 'zod';
import {
  defineRecords,
  type Operation,
  type RecordValue,
  type StoreView,
} from '../../../consensus/index.ts';
import { ownZone } from './charter.ts';
import { ALL_COUNTS_PREFIX, zonesPrefix } from './record-prefixes.ts';

type Records = Pick<StoreView, 'get'>;

/** A workload or Service of a spread namespace. */
export interface SpreadName {
  readonly resource: 'deployments' | 'services';
  readonly namespace: string;
  readonly name: string;
}

const pathOf = ({ namespace, resource, name }: SpreadName): string =>
  `${namespace}/${resource}/${name}`;

/** The workload or Service that a distribution or counts key refers to; undefined for other keys. */
export function spreadNameOf(key: string): SpreadName | undefined {
  const path = key.startsWith(distributionPrefix)
    ? key.slice(distributionPrefix.length)
    : /^\/skein\/zones\/counts\/[^/]+\/(.*)$/.exec(key)?.[1];
  const [namespace, resource, name] = path?.split('/') ?? [];
  if (namespace === undefined || name === undefined) return undefined;
  return resource === 'deployments' || resource === 'services'
    ? { namespace, resource, name }
    : undefined;
}

const replicaDistributionSchema = z.object({
  /** The generation of the workload for which this distribution was decided. */
  generation: z.number(),
  /** Replicas by zone, for every zone that has the namespace, including zones with none. */
  copies: z.record(z.string(), z.number()),
  /** The failover targets: for each zone, which zones run how many of its replicas while it is unreachable. */
  standIns: z.record(z.string(), z.record(z.string(), z.number())),
  /** The hourly price of one more replica in each zone; absent if no price is set. */
  prices: z.record(z.string(), z.number()).exactOptional(),
  /**
   * The creation times of the claims that pin the workload, by name.
   * `copies` then lists only the zones with their volumes.
   */
  claims: z.record(z.string(), z.string()).exactOptional(),
  /** When rebalancing last moved a replica, in milliseconds since the Unix epoch. */
  movedMs: z.number().exactOptional(),
  /** By zone: since when replicas wait there for a new machine, and how many were running then. */
  waits: z
    .record(z.string(), z.object({ sinceMs: z.number(), running: z.number() }))
    .exactOptional(),
});
export type ReplicaDistribution = RecordValue<typeof replicaDistributionSchema>;

export const distributionPrefix = `${zonesPrefix}shares/`;
export const distributionKey = (name: SpreadName): string => `${distributionPrefix}${pathOf(name)}`;

/** How many replicas run in a zone, or how many pods serve a Service there. */
const zoneCountsSchema = z.object({
  /** The generation that the zone's controller has observed. */
  generation: z.number(),
  replicas: z.number(),
  updated: z.number(),
  ready: z.number(),
  available: z.number(),
  /** How many replicas the zone believes it should run. Surplus replicas are removed once their replacements exist. */
  wanted: z.number().exactOptional(),
  /** Set from a failover until the lost zone has taken its replicas back, or the workload changes after its return. */
  isHolding: z.literal(true).exactOptional(),
});
export type ZoneCounts = RecordValue<typeof zoneCountsSchema>;

export const countsPrefix = (zone: string): string => `${ALL_COUNTS_PREFIX}${zone}/`;
export const countsKey = (zone: string, name: SpreadName): string =>
  `${countsPrefix(zone)}${pathOf(name)}`;

const failoverStageSchema = z.object({
  /** Workloads up to this position in the failover order may run. */
  upTo: z.string(),
  sinceMs: z.number(),
});
export type FailoverStage = RecordValue<typeof failoverStageSchema>;

/** A zone's failover state. Absent for a zone that runs all its replicas and has not been unreachable lately. */
const failoverStateSchema = z.object({
  /** `silent`: the zone is unreachable, or has no quorum. */
  state: z.enum(['silent', 'returning']),
  /** Milliseconds since the Unix epoch, by the writer's clock. */
  sinceMs: z.number(),
  /**
   * The fraction of the zone's replicas that other zones still run: 1 while it is unreachable, then decreasing to 0.
   */
  covered: z.number(),
  /** The times of the zone's recent failovers. Each one delays its failback further. */
  fellMs: z.array(z.number()),
  /** Set during a staged failover to this zone. Absent when all replicas may run. */
  wave: failoverStageSchema.exactOptional(),
});
export type FailoverState = RecordValue<typeof failoverStateSchema>;

export const failoverStatesPrefix = `${zonesPrefix}standings/`;
export const failoverStateKey = (zone: string): string => `${failoverStatesPrefix}${zone}`;

const MIRRORED = { ifInvalid: 'absent' } as const;
export const distributionRecords = defineRecords<ReplicaDistribution>(
  distributionPrefix,
  replicaDistributionSchema,
  MIRRORED,
);
export const countsRecords = defineRecords<ZoneCounts>(
  ALL_COUNTS_PREFIX,
  zoneCountsSchema,
  MIRRORED,
);
const anyReport = defineRecords('', z.unknown(), MIRRORED);
export const failoverStateRecords = defineRecords<FailoverState>(
  failoverStatesPrefix,
  failoverStateSchema,
);

export const distributionOf = (view: Records, name: SpreadName): ReplicaDistribution | undefined =>
  distributionRecords.at(pathOf(name)).read(view);
export const countsOf = (view: Records, zone: string, name: SpreadName): ZoneCounts | undefined =>
  countsRecords.at(`${zone}/${pathOf(name)}`).read(view);
export const failoverStateOf = (view: Records, zone: string): FailoverState | undefined =>
  failoverStateRecords.at(zone).read(view);

/** The zones whose replicas other zones still run. */
export const failoverStatesOf = (
  view: Pick<StoreView, 'range'>,
): ReadonlyMap<string, FailoverState> =>
  new Map([...failoverStateRecords.list(view)].filter(([, { covered }]) => covered > 0));

/** Updates this zone's record of a workload's replicas or a Service's pods. Without counts, the record is deleted. */
export function updateOwnCounts(
  view: Records,
  name: SpreadName,
  counts: ZoneCounts | undefined,
): readonly Operation[] {
  const self = ownZone(view);
  return self === undefined ? [] : updateRecord(view, countsKey(self, name), counts);
}

/** Writes a record as JSON if it has changed. Without a value, the record is deleted. */
export function updateRecord(view: Records, key: string, record: unknown): readonly Operation[] {
  const known = view.get(key)?.value;
  if (record === undefined) return known === undefined ? [] : [{ type: 'delete', key }];
  const value = JSON.stringify(record);
  return value === known ? [] : [{ type: 'put', key, value }];
}

/** Reads a record that another zone may have written, without the fields that the schema lacks; undefined if invalid. */
export function readReport<T>(view: Records, key: string, schema: z.ZodType<T>): T | undefined {
  const value = anyReport.at(key).read(view);
  return value === undefined ? undefined : schema.safeParse(value).data;
}
