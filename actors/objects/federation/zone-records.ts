// The records about shared workloads in a zone's store. Each has one writer, and readers in several features.
//
//   shares      replicas per zone, and their failover targets   decided by the home zone, mirrored by the others
//   counts      the replicas that another zone has reported     written by mirroring
//   standings   which zones are unreachable or returning        written by the zone failover duty

import type { z } from 'zod';
import { prefixEnd, type Operation, type StoreView } from '../../../consensus/index.ts';
import { ownZone, zonesPrefix } from './charter.ts';

type Records = Pick<StoreView, 'get'>;

/** A workload or Service of a spread namespace. */
export interface SpreadName {
  readonly resource: 'deployments' | 'services';
  readonly namespace: string;
  readonly name: string;
}

const place = ({ namespace, resource, name }: SpreadName): string =>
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

export interface ReplicaDistribution {
  /** The generation of the workload for which this distribution was decided. */
  readonly generation: number;
  /** Replicas by zone, for every zone that has the namespace, including zones with none. */
  readonly copies: Readonly<Record<string, number>>;
  /** The failover targets: for each zone, which zones run how many of its replicas while it is unreachable. */
  readonly standIns: Readonly<Record<string, Readonly<Record<string, number>>>>;
  /** The hourly price of one more replica in each zone; absent if no price is set. */
  readonly prices?: Readonly<Record<string, number>>;
  /**
   * The creation times of the claims that pin the workload, by name. `copies` then lists only the zones with their volumes, so
   * peers of 0.2.0, which ignore this field, move no replica elsewhere either.
   */
  readonly claims?: Readonly<Record<string, string>>;
  /** When rebalancing last moved a replica, in milliseconds since the Unix epoch. */
  readonly movedMs?: number;
}

export const distributionPrefix = `${zonesPrefix}shares/`;
export const distributionKey = (name: SpreadName): string => `${distributionPrefix}${place(name)}`;

/** How many replicas run in a zone, or how many pods serve a Service there. */
export interface ZoneCounts {
  /** The generation that the zone's controller has observed. */
  readonly generation: number;
  readonly replicas: number;
  readonly updated: number;
  readonly ready: number;
  readonly available: number;
  /** How many replicas the zone believes it should run. Surplus replicas are removed once their replacements exist. */
  readonly wanted?: number;
  /** Set from a failover until the lost zone has taken its replicas back, or the workload changes after its return. */
  readonly isHolding?: true;
}

export const ALL_COUNTS_PREFIX = `${zonesPrefix}counts/`;
export const countsPrefix = (zone: string): string => `${ALL_COUNTS_PREFIX}${zone}/`;
export const countsKey = (zone: string, name: SpreadName): string =>
  `${countsPrefix(zone)}${place(name)}`;

/** A zone's failover state. Absent for a zone that runs all its replicas and has not been unreachable lately. */
export interface FailoverState {
  /** `silent`: the zone is unreachable, or has no quorum. */
  readonly state: 'silent' | 'returning';
  /** Milliseconds since the Unix epoch, by the writer's clock. */
  readonly sinceMs: number;
  /**
   * The fraction of the zone's replicas that other zones still run: 1 while it is unreachable, then decreasing to 0.
   */
  readonly covered: number;
  /** The times of the zone's recent failovers. Each one delays its failback further. */
  readonly fellMs: readonly number[];
  /** Set during a staged failover to this zone. Absent when all replicas may run. */
  readonly wave?: FailoverStage;
}

export interface FailoverStage {
  /** Workloads up to this position in the failover order may run. */
  readonly upTo: string;
  readonly sinceMs: number;
}

export const failoverStatesPrefix = `${zonesPrefix}standings/`;
export const failoverStateKey = (zone: string): string => `${failoverStatesPrefix}${zone}`;

const read = (view: Records, key: string): unknown => {
  const kv = view.get(key);
  return kv === undefined ? undefined : JSON.parse(kv.value);
};

export const distributionOf = (view: Records, name: SpreadName): ReplicaDistribution | undefined =>
  read(view, distributionKey(name)) as ReplicaDistribution | undefined;
export const countsOf = (view: Records, zone: string, name: SpreadName): ZoneCounts | undefined =>
  read(view, countsKey(zone, name)) as ZoneCounts | undefined;

export const failoverStateOf = (view: Records, zone: string): FailoverState | undefined =>
  read(view, failoverStateKey(zone)) as FailoverState | undefined;

/** The zones that currently have a failover state. */
export function failoverStatesOf(
  view: Pick<StoreView, 'range'>,
): ReadonlyMap<string, FailoverState> {
  const { kvs } = view.range(failoverStatesPrefix, prefixEnd(failoverStatesPrefix));
  const standings = kvs.map(
    ({ key, value }) =>
      [key.slice(failoverStatesPrefix.length), JSON.parse(value) as FailoverState] as const,
  );
  return new Map(standings.filter(([, { covered }]) => covered > 0));
}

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

/** Reads a record that another zone may have written; undefined if it is absent or invalid. */
export function readReport<T>(view: Records, key: string, schema: z.ZodType<T>): T | undefined {
  try {
    return schema.safeParse(read(view, key)).data;
  } catch {
    return undefined;
  }
}
