// A Deployment that several zones share: how many pods this zone runs, and the counts of the other zones.

import type { Deployment, ReplicaSet } from 'kubernetes-types/apps/v1.d.ts';
import type { Store, StoreView } from '../../../../consensus/index.ts';
import { prefixEnd } from '../../../../consensus/index.ts';
import { watchAlways } from '../../../objects/store/resumable-watch.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import { storeKey } from '../../../objects/store/object-keys.ts';
import { absencesOf } from '../../../objects/federation/failover-records.ts';
import {
  charterKey,
  charterOf,
  ownZone,
  sharingOf,
  zonesPrefix,
} from '../../../objects/federation/charter.ts';
import { failoverOrder } from '../../../objects/federation/failover-order.ts';
import { localReplicas, divideReplicas } from '../../../objects/federation/local-replicas.ts';
import { originOf } from '../../../objects/federation/mirror-origins.ts';
import {
  countsOf,
  countsPrefix,
  sharedNameOf,
  distributionOf,
} from '../../../objects/federation/zone-records.ts';
import type { ZoneCounts, SharedName } from '../../../objects/federation/zone-records.ts';
import { parseWorkKey, workKey } from '../../duties/controller.ts';
import { sizedFor } from './revisions.ts';

/** This zone's share of a Deployment that several zones run. */
export interface ZonePart {
  /** How many pods this zone runs now. */
  readonly desired: number;
  /** How many of this zone's pods remain once other zones have started their replacements. */
  readonly wanted: number;
  /**
   * The sum of the other zones' reported counts. Unreachable zones are left out, since their replicas have failed over.
   */
  readonly remoteCounts: ZoneCounts;
  /** Whether pods with a former template may run in another zone. */
  readonly hasOldElsewhere: boolean;
  /** Whether it is this zone's turn to roll out: all earlier zones have the current template. */
  readonly isTurn: boolean;
}

export const sharedName = (namespace: string, name: string): SharedName => ({
  resource: 'deployments',
  namespace,
  name,
});

/** The desired pod count for which these ReplicaSets were last sized. */
const decidedUntilNow = (sets: readonly ReplicaSet[]): number =>
  sets
    .filter(({ spec }) => (spec?.replicas ?? 1) > 0)
    .reduce((most, set) => Math.max(most, sizedFor(set) ?? set.spec?.replicas ?? 1), 0);

/** `alone` if only this zone has the Deployment, and `undecided` until its home zone has distributed the replicas. */
export function partOf(
  view: ObjectView,
  records: Pick<StoreView, 'get'>,
  deployment: Deployment,
  sets: readonly ReplicaSet[],
): ZonePart | 'alone' | 'undecided' {
  const { namespace = '', name = '' } = deployment.metadata ?? {};
  const sharing = sharingOf(records, namespace);
  const at = storeKey({ kind: 'Deployment', namespace, name });
  // A leftover mirrored Deployment is deleted soon, and must not scale up to the full size before that.
  if (sharing === undefined) return originOf(records, at) === undefined ? 'alone' : 'undecided';
  const shared = sharedName(namespace, name);
  const distribution = distributionOf(records, shared);
  if (distribution === undefined) return 'undecided';
  const { self } = sharing;
  const zones = Object.keys(distribution.copies);
  const absences = absencesOf(records, zones, failoverOrder(view, deployment));
  const reported = new Map(
    zones
      .filter((zone) => zone !== self && absences.get(zone)?.state !== 'silent')
      .map((zone) => [zone, countsOf(records, zone, shared)]),
  );
  const desired = localReplicas(distribution, self, absences, {
    here: decidedUntilNow(sets),
    // Replicas that a zone is about to remove do not count as replacements.
    availableIn: (zone) => {
      const { available = 0, wanted = available } = reported.get(zone) ?? {};
      return Math.min(available, wanted);
    },
  });
  const division = divideReplicas(distribution, self, absences);
  const remote = [...reported].flatMap(([zone, counts]) => {
    if (counts !== undefined && counts.replicas > 0) return [counts];
    return (division.get(zone) ?? 0) > 0 ? [counts ?? NOTHING] : [];
  });
  const { generation = 0 } = deployment.metadata ?? {};
  const isOld = (counts: ZoneCounts | undefined): boolean =>
    counts !== undefined && counts.replicas > (counts.generation < generation ? 0 : counts.updated);
  const isDone = (zone: string, counts: ZoneCounts = NOTHING): boolean =>
    !isOld(counts) && counts.available >= (division.get(zone) ?? 0);
  return {
    desired,
    wanted: division.get(self) ?? 0,
    remoteCounts: remote.reduce(plus, NO_ZONE),
    hasOldElsewhere: [...reported.values()].some(isOld),
    isTurn: [...reported].every(([zone, counts]) => zone > self || isDone(zone, counts)),
  };
}

/** How many pods of a Deployment are available in other reachable zones. */
export function availableElsewhere(records: Pick<StoreView, 'get'>, key: string): number {
  const { namespace, name } = parseWorkKey(key);
  const sharing = sharingOf(records, namespace);
  if (sharing === undefined) return 0;
  const absences = absencesOf(records, sharing.among);
  return sharing.among
    .filter((zone) => zone !== sharing.self && absences.get(zone)?.state !== 'silent')
    .map((zone) => countsOf(records, zone, sharedName(namespace, name))?.available ?? 0)
    .reduce((sum, available) => sum + available, 0);
}

/** The counts of a zone that has not reported yet. */
const NOTHING: ZoneCounts = { generation: 0, replicas: 0, updated: 0, ready: 0, available: 0 };
const NO_ZONE: ZoneCounts = { ...NOTHING, generation: Infinity };

const plus = (one: ZoneCounts, other: ZoneCounts): ZoneCounts => ({
  generation: Math.min(one.generation, other.generation),
  replicas: one.replicas + other.replicas,
  updated: one.updated + other.updated,
  ready: one.ready + other.ready,
  available: one.available + other.available,
});

/**
 * The counts of all zones. Up-to-date pods that run only until a zone has fully returned are left out, so that a client
 * that waits for the desired number does not wait for them to end.
 */
export function wholeOf(own: ZoneCounts, remote: ZoneCounts, desired: number): ZoneCounts {
  const all = plus(own, remote);
  const replicas = all.replicas - Math.max(0, all.updated - desired);
  return {
    generation: all.generation,
    replicas,
    updated: Math.min(all.updated, desired),
    ready: Math.min(all.ready, replicas),
    available: Math.min(all.available, replicas),
  };
}

/** Reports the Deployments affected by a change of replica distributions, counts, failover states or the charter. */
export function watchDistribution(
  store: Pick<Store, 'view' | 'watch'>,
  view: ObjectView,
  concerned: (keys: readonly string[]) => void,
): () => void {
  const keysIn = (namespace?: string): readonly string[] =>
    view
      .list('Deployment', namespace)
      .map(({ metadata }) => workKey(metadata?.namespace, metadata?.name));
  const all = (): readonly string[] =>
    Object.keys(charterOf(store.view)?.namespaces ?? {}).flatMap((one) => keysIn(one));
  const keysOf = (key: string): readonly string[] => {
    // A namespace that is no longer shared is missing from the charter, so all keys are reported.
    if (key === charterKey) return keysIn();
    if (key.startsWith(countsPrefix(ownZone(store.view) ?? ''))) return [];
    const about = sharedNameOf(key);
    if (about === undefined) return all();
    return about.resource === 'deployments' ? [workKey(about.namespace, about.name)] : [];
  };
  return watchAlways(store, zonesPrefix, prefixEnd(zonesPrefix), {
    events: (events) => concerned([...new Set(events.flatMap(({ kv }) => keysOf(kv.key)))]),
    skipped: () => concerned(keysIn()),
  });
}
