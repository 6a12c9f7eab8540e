// A Deployment that several zones share: how many pods this zone runs, and the counts of the other zones.

import { prefixEnd, watchAlways, type Store, type StoreView } from '../../../../consensus/index.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import { storeKey } from '../../../objects/store/object-keys.ts';
import { absencesOf, isZoneLost } from '../../../objects/federation/failover-records.ts';
import { charterKey, charterOf, ownZone, spreadOf } from '../../../objects/federation/charter.ts';
import { failoverOrder } from '../../../objects/federation/failover-order.ts';
import {
  localReplicas,
  divideReplicas,
  wantedReplicas,
  withoutReturning,
} from '../../../objects/federation/local-replicas.ts';
import { originOf } from '../../../objects/federation/mirror-origins.ts';
import {
  countsOf,
  countsPrefix,
  spreadNameOf,
  distributionOf,
} from '../../../objects/federation/zone-records.ts';
import type { ZoneCounts, SpreadName } from '../../../objects/federation/zone-records.ts';
import { ALL_COUNTS_PREFIX, zonesPrefix } from '../../../objects/federation/record-prefixes.ts';
import { workKey } from '../../duties/controller.ts';
import { sizedFor } from './revisions.ts';
import type { Stored } from '../../../kinds/kinds.ts';

/** This zone's share of a Deployment that several zones run. */
export interface ZonePart {
  /** How many pods this zone runs now. */
  readonly desired: number;
  /** How many of this zone's pods remain once other zones have started their replacements. */
  readonly wanted: number;
  /** Whether this zone keeps its failover replicas when the lost zone returns. */
  readonly isHolding: boolean;
  /**
   * The sum of the other zones' reported counts. Unreachable zones are left out, since their replicas have failed over.
   */
  readonly remoteCounts: ZoneCounts;
  /** Whether pods with a former template may run in another zone. */
  readonly hasOldElsewhere: boolean;
  /** Whether it is this zone's turn to roll out: all earlier zones have the current template. */
  readonly isTurn: boolean;
  /** The lost zone to which claims pin all replicas. */
  readonly lostZone: string | undefined;
}

export const spreadName = (namespace: string, name: string): SpreadName => ({
  resource: 'deployments',
  namespace,
  name,
});

/** The desired pod count for which these ReplicaSets were last sized. */
const decidedUntilNow = (sets: readonly Stored<'ReplicaSet'>[]): number =>
  sets
    .filter(({ spec }) => (spec?.replicas ?? 1) > 0)
    .reduce((most, set) => Math.max(most, sizedFor(set) ?? set.spec?.replicas ?? 1), 0);

/** `alone` if only this zone has the Deployment, and `undecided` until its home zone has distributed the replicas. */
export function partOf(
  view: ObjectView,
  records: Pick<StoreView, 'get'>,
  deployment: Stored<'Deployment'>,
  sets: readonly Stored<'ReplicaSet'>[],
): ZonePart | 'alone' | 'undecided' {
  const { namespace, name } = deployment.metadata;
  const spread = spreadOf(records, namespace);
  const at = storeKey({ kind: 'Deployment', namespace, name });
  // A leftover mirrored Deployment is deleted soon, and must not scale up to the full size before that.
  if (spread === undefined) return originOf(records, at) === undefined ? 'alone' : 'undecided';
  const shared = spreadName(namespace, name);
  const distribution = distributionOf(records, shared);
  if (distribution === undefined) return 'undecided';
  const { self } = spread;
  const zones = Object.keys(distribution.copies);
  const absences = absencesOf(records, zones, failoverOrder(view, deployment));
  // A zone that is no longer in the distribution may still run pods.
  const reported = new Map(
    [...new Set([...zones, ...spread.among])]
      .filter((zone) => zone !== self && !isZoneLost(records, zone))
      .map((zone) => [zone, countsOf(records, zone, shared)]),
  );
  const { generation = 0 } = deployment.metadata;
  const own = countsOf(records, self, shared);
  const isHolding = [...absences.values()].some(
    ({ state }) =>
      state === 'silent' ||
      (state === 'returning' && own?.isHolding === true && own.generation === generation),
  );
  const running = { here: decidedUntilNow(sets), isHolding };
  const desired = localReplicas(distribution, self, absences, {
    ...running,
    // Replicas that a zone is about to remove do not count as replacements.
    availableIn: (zone) => {
      const { available = 0, wanted = available } = reported.get(zone) ?? {};
      return Math.min(available, wanted);
    },
  });
  const division = divideReplicas(distribution, self, withoutReturning(absences));
  const remote = [...reported].flatMap(([zone, counts]) => {
    if (counts !== undefined && counts.replicas > 0) return [counts];
    return (division.get(zone) ?? 0) > 0 ? [counts ?? NOTHING] : [];
  });
  const isOld = (counts: ZoneCounts | undefined): boolean =>
    counts !== undefined && counts.replicas > (counts.generation < generation ? 0 : counts.updated);
  const isDone = (zone: string, counts: ZoneCounts = NOTHING): boolean =>
    !isOld(counts) && counts.available >= (division.get(zone) ?? 0);
  const assigned = distribution.claims === undefined ? [] : [...division.keys()];
  return {
    desired,
    isHolding,
    wanted: wantedReplicas(distribution, self, absences, running),
    remoteCounts: remote.reduce(plus, NO_ZONE),
    hasOldElsewhere: [...reported.values()].some(isOld),
    isTurn: [...reported].every(([zone, counts]) => zone > self || isDone(zone, counts)),
    lostZone: assigned.every((zone) => absences.get(zone)?.state === 'silent')
      ? assigned[0]
      : undefined,
  };
}

/** The counts of a zone that has not reported yet. */
const NOTHING: ZoneCounts = { generation: 0, replicas: 0, updated: 0, ready: 0, available: 0 };
const NO_ZONE: ZoneCounts = { ...NOTHING, generation: Infinity };

export const plus = (one: ZoneCounts, other: ZoneCounts): ZoneCounts => ({
  generation: Math.min(one.generation, other.generation),
  replicas: one.replicas + other.replicas,
  updated: one.updated + other.updated,
  ready: one.ready + other.ready,
  available: one.available + other.available,
});

/** Reports the Deployments affected by a change of replica distributions, counts, failover states or the charter. */
export function watchDistribution(
  store: Pick<Store, 'view' | 'watch'>,
  view: ObjectView,
  concerned: (keys: readonly string[]) => void,
): () => void {
  const keysIn = (namespace?: string): readonly string[] =>
    view
      .list('Deployment', namespace)
      .map(({ metadata }) => workKey(metadata.namespace, metadata.name));
  const all = (): readonly string[] =>
    Object.keys(charterOf(store.view)?.namespaces ?? {}).flatMap((one) => keysIn(one));
  const keysOf = (key: string): readonly string[] => {
    // A namespace that is no longer shared is missing from the charter, so all keys are reported.
    if (key === charterKey) return keysIn();
    if (key.startsWith(countsPrefix(ownZone(store.view) ?? ''))) return [];
    const about = spreadNameOf(key);
    if (about === undefined) return key.startsWith(ALL_COUNTS_PREFIX) ? [] : all();
    return about.resource === 'deployments' ? [workKey(about.namespace, about.name)] : [];
  };
  return watchAlways(store, zonesPrefix, prefixEnd(zonesPrefix), {
    events: (events) => concerned([...new Set(events.flatMap(({ kv }) => keysOf(kv.key)))]),
    skipped: () => concerned(keysIn()),
  });
}
