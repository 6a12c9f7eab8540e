// What a zone's log holds of its part in shared workloads. Rooms meet here: one writes, others read.
//
//   shares      how many copies each zone runs, and who stands in for whom     the home decides, the others follow
//   counts      how many run in another zone, as it told                       following writes them
//   standings   which zones are silent or returning                            the watch over zones writes them

import { prefixEnd } from '../../../consensus/index.ts';
import type { Operation, StoreView } from '../../../consensus/index.ts';
import { ownZone, zonesPrefix } from './charter.ts';

type Records = Pick<StoreView, 'get'>;

/** A workload or Service of a shared namespace. */
export interface SharedName {
  readonly resource: 'deployments' | 'services';
  readonly namespace: string;
  readonly name: string;
}

const place = ({ namespace, resource, name }: SharedName): string =>
  `${namespace}/${resource}/${name}`;

/** What a key of shares or counts is about; undefined for other keys. */
export function sharedNameOf(key: string): SharedName | undefined {
  const path = key.startsWith(sharesPrefix)
    ? key.slice(sharesPrefix.length)
    : /^\/skein\/zones\/counts\/[^/]+\/(.*)$/.exec(key)?.[1];
  const [namespace, resource, name] = path?.split('/') ?? [];
  if (namespace === undefined || name === undefined) return undefined;
  return resource === 'deployments' || resource === 'services'
    ? { namespace, resource, name }
    : undefined;
}

export interface Shares {
  /** The generation of the workload for which this was decided. */
  readonly generation: number;
  /** Copies by zone, for all zones that the namespace has, so also those without any. */
  readonly copies: Readonly<Record<string, number>>;
  /** For each zone: who runs how many of its copies while it is silent. */
  readonly standIns: Readonly<Record<string, Readonly<Record<string, number>>>>;
  /** What one more copy cost for an hour in each zone; absent where nobody has set a price. */
  readonly prices?: Readonly<Record<string, number>>;
  /**
   * The creation times of the claims that pin the workload, by name. `copies` then lists only the zones with their volumes, so
   * peers of 0.2.0, which ignore this field, move no replica elsewhere either.
   */
  readonly claims?: Readonly<Record<string, string>>;
}

export const sharesPrefix = `${zonesPrefix}shares/`;
export const sharesKey = (name: SharedName): string => `${sharesPrefix}${place(name)}`;

/** How many copies run in a zone, or how many pods there serve. */
export interface Counts {
  /** The generation that its controller has seen. */
  readonly generation: number;
  readonly replicas: number;
  readonly updated: number;
  readonly ready: number;
  readonly available: number;
  /** How many it has to run, as it knows. The others go when their replacements are there. */
  readonly wanted?: number;
}

export const ALL_COUNTS_PREFIX = `${zonesPrefix}counts/`;
export const countsPrefix = (zone: string): string => `${ALL_COUNTS_PREFIX}${zone}/`;
export const countsKey = (zone: string, name: SharedName): string =>
  `${countsPrefix(zone)}${place(name)}`;

/** Absent for a zone that takes full part, and fell silent on no day lately. */
export interface Standing {
  readonly state: 'silent' | 'returning';
  /** Milliseconds since the Unix epoch, by the clock of whoever wrote it. */
  readonly sinceMs: number;
  /** Which part of its copies others still run for it: 1 while it is silent, then less and less, at last 0. */
  readonly covered: number;
  /** When others began to run its copies lately: each time makes its return slower. */
  readonly fellMs: readonly number[];
  /** While its copies are started here in waves. Absent when all of them may run. */
  readonly wave?: Wave;
}

export interface Wave {
  /** Workloads up to this place in the covering order may run. */
  readonly upTo: string;
  readonly sinceMs: number;
}

export const standingsPrefix = `${zonesPrefix}standings/`;
export const standingKey = (zone: string): string => `${standingsPrefix}${zone}`;

const read = (view: Records, key: string): unknown => {
  const kv = view.get(key);
  return kv === undefined ? undefined : JSON.parse(kv.value);
};

export const sharesOf = (view: Records, name: SharedName): Shares | undefined =>
  read(view, sharesKey(name)) as Shares | undefined;
export const countsOf = (view: Records, zone: string, name: SharedName): Counts | undefined =>
  read(view, countsKey(zone, name)) as Counts | undefined;

export const standingOf = (view: Records, zone: string): Standing | undefined =>
  read(view, standingKey(zone)) as Standing | undefined;

/** The zones that do not take full part now. */
export function standingsOf(view: Pick<StoreView, 'range'>): ReadonlyMap<string, Standing> {
  const { kvs } = view.range(standingsPrefix, prefixEnd(standingsPrefix));
  const standings = kvs.map(
    ({ key, value }) => [key.slice(standingsPrefix.length), JSON.parse(value) as Standing] as const,
  );
  return new Map(standings.filter(([, { covered }]) => covered > 0));
}

/** Keeps the record of what runs or serves in this zone; without counts there is none. */
export function keepOwnCounts(
  view: Records,
  name: SharedName,
  counts: Counts | undefined,
): readonly Operation[] {
  const self = ownZone(view);
  if (self === undefined) return [];
  const key = countsKey(self, name);
  const known = view.get(key)?.value;
  if (counts === undefined) return known === undefined ? [] : [{ type: 'delete', key }];
  const value = JSON.stringify(counts);
  return value === known ? [] : [{ type: 'put', key, value }];
}
