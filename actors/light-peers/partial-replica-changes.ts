// Follows the store for all light peers of one full peer, and tells each which of its keys and needs may have changed.

import { endOfKeys, type Store } from '../../consensus/index.ts';
import type { ObjectKey, Stored } from '../kinds/kinds.ts';
import { sameValue } from '../kinds/rules/field-rules.ts';
import { CLUSTER_POLICY } from '../node/routing/policies/policies-in-view.ts';
import { imageSettingsKey } from '../objects/images/image-settings.ts';
import { watchRouteInputs } from '../objects/ingress/route-watch.ts';
import type { ObjectChange, ObjectView } from '../objects/objects.ts';
import { servicesOfChange, slicesOfService } from '../objects/routing/service-slices.ts';
import { networkKey } from '../objects/routing/zone-network.ts';
import { objectKey, parseStoreKey, storeKey } from '../objects/store/object-keys.ts';
import { divisorOf } from './endpoint-subsets.ts';
import type { KeyChange, PartialReplicaRules } from './partial-replica-content.ts';
import { holdingOf } from './partial-replica-kinds.ts';
import { isHandWritten, zoneNeeds, type ZoneNeeds } from './zone-needs.ts';

export interface PartialReplicaListener {
  readonly node: string;
  readonly keyChanged: (change: KeyChange) => void;
  /** A pod of the node has changed, or a network policy or a namespace. */
  readonly needsChanged: (cause: 'pod' | 'policy' | 'namespace') => void;
  /** Changes were missed, or the store has closed. */
  readonly ended: () => void;
}

export interface PartialReplicaChanges {
  /** The rules at the store's present revision. Reports the keys that they have changed, so call it first. */
  readonly rules: () => Omit<PartialReplicaRules, 'own'>;
  /** A walk that meets every EndpointSlice of which light peers hold a subset. Call `rules` before each step. */
  readonly subsetCandidates: () => Iterable<string>;
  /** The store is followed only while there is a listener. Returns a function that removes it. */
  readonly listen: (listener: PartialReplicaListener) => () => void;
}

const ADMISSION_KINDS = [
  'ValidatingAdmissionPolicy',
  'MutatingAdmissionPolicy',
  'CustomResourceDefinition',
] as const;

export function createPartialReplicaChanges(
  store: Pick<Store, 'view' | 'watch'>,
  view: ObjectView,
): PartialReplicaChanges {
  const source = { records: store.view, view };
  const listeners = new Set<PartialReplicaListener>();
  /** The divisors that were used for a partial replica, and the Services whose divisor may have changed since. */
  const divisors = new Map<string, number>();
  const changedServices = new Set<string>();
  /** The Services whose divisor may not be known yet. All listeners share this walk. */
  let unexamined: Iterator<ObjectKey> | undefined;
  let zone: ZoneNeeds | undefined;
  let isZoneStale = true;
  let stops: readonly (() => void)[] = [];

  const keyChanged = (key: string, value = ''): void => {
    // Only mark the zone's needs here. They take the whole route table to compute, so `rules` does that once for a
    // burst of writes.
    isZoneStale ||= key === imageSettingsKey || key === networkKey || zone?.keys.has(key) === true;
    const object = parseStoreKey(key);
    const change = { key, value, object, holding: holdingOf(key, object) };
    for (const listener of listeners) listener.keyChanged(change);
  };
  const objectChanged = (change: ObjectChange): void => {
    const { kind, object, previous } = change;
    if (kind === 'Service' || kind === 'EndpointSlice') {
      for (const service of servicesOfChange(change)) changedServices.add(service);
      const slices =
        kind === 'Service' ? [] : ([object, previous] as (Stored<'EndpointSlice'> | undefined)[]);
      isZoneStale ||= slices.some((slice) => slice !== undefined && isHandWritten(slice));
    } else if (kind === 'Pod') {
      // `previous` names the node of a deleted pod, which must drop the objects that only this pod needed.
      const nodes = [object, previous].map(
        (pod) => (pod as Stored<'Pod'> | undefined)?.spec?.nodeName,
      );
      for (const listener of listeners)
        if (nodes.includes(listener.node)) listener.needsChanged('pod');
    } else if (
      kind !== 'Namespace' ||
      !sameValue(object?.metadata.labels, previous?.metadata.labels)
    ) {
      for (const listener of listeners)
        listener.needsChanged(kind === 'Namespace' ? 'namespace' : 'policy');
    }
  };
  const follow = (): readonly (() => void)[] => [
    store.watch('', endOfKeys, store.view.revision(), {
      events: (_revision, events) => events.forEach(({ kv }) => keyChanged(kv.key, kv.value)),
      ended: () => Array.from(listeners).forEach((listener) => listener.ended()),
    }),
    view.watch(
      ['Pod', 'Service', 'EndpointSlice', 'Namespace', 'NetworkPolicy', CLUSTER_POLICY],
      objectChanged,
    ),
    view.watch(ADMISSION_KINDS, () => (isZoneStale = true)),
    watchRouteInputs(
      store,
      view,
      () => (isZoneStale = true),
      () => undefined,
    ),
  ];

  const refreshZone = (): ZoneNeeds => {
    const before = zone;
    const next = zoneNeeds(source);
    // The ingress proxy needs all endpoints of its backends. A Service that becomes or ceases to be one may get another
    // divisor, although the Service itself was not written.
    for (const service of [...(before?.backends ?? []), ...next.backends]) {
      if (before?.backends.has(service) !== next.backends.has(service))
        changedServices.add(service);
    }
    isZoneStale = false;
    // Listeners compare by identity. An equal but new object would make every feed scan all its keys again.
    return (zone = before !== undefined && textOf(before) === textOf(next) ? before : next);
  };
  const divisor = (service: string): number => {
    if (!divisors.has(service)) divisors.set(service, divisorOf(view, service, zone!.backends));
    return divisors.get(service)!;
  };
  const refreshDivisor = (service: string): void => {
    const [before = 1, keys] = [divisors.get(service), sliceKeysOf(view, service)];
    divisors.delete(service);
    // A resumed stream may hold subsets of a Service without a known divisor, but it checks those by itself.
    if (keys.length > 0 && divisor(service) !== before) for (const key of keys) keyChanged(key);
  };

  return {
    rules: () => {
      const current = isZoneStale ? refreshZone() : zone!;
      changedServices.forEach(refreshDivisor);
      changedServices.clear();
      return { ...source, zone: current, divisorOf: divisor };
    },
    *subsetCandidates() {
      const walk = (unexamined ??= view.keys('Service')[Symbol.iterator]());
      for (let next = walk.next(); next.done !== true; next = walk.next()) {
        divisor(`${next.value.namespace}/${next.value.name}`);
        yield storeKey(next.value);
      }
      // Other listeners may have taken parts of the shared walk, so the large Services are read from `divisors`, which
      // has the results of all of them.
      const large = [...divisors.keys()].filter((service) => divisor(service) > 1);
      for (const service of large) yield* sliceKeysOf(view, service);
    },
    listen: (listener) => {
      if (listeners.size === 0) stops = follow();
      listeners.add(listener);
      return () => {
        // Once the store is no longer followed, nothing invalidates these caches. The next listener must start without
        // them.
        if (!listeners.delete(listener) || listeners.size > 0) return;
        for (const stop of stops) stop();
        divisors.clear();
        zone = undefined;
        unexamined = undefined;
        isZoneStale = true;
      };
    },
  };
}

function sliceKeysOf(view: ObjectView, service: string): readonly string[] {
  const [namespace = '', name = ''] = service.split('/');
  return slicesOfService(view, namespace, name).map((slice) =>
    storeKey(objectKey('EndpointSlice', slice)),
  );
}

const textOf = (needs: ZoneNeeds): string =>
  JSON.stringify(Object.values(needs).map((one: Iterable<unknown>) => [...one]));
