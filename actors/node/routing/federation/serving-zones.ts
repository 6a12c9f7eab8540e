// Chooses the other zones whose pods may answer for a Service that has none here, nearest first.

import type { Duplex } from 'node:stream';
import type { Store, StoreView } from '../../../../consensus/index.ts';
import type { FederationLinks } from '../../../../mesh/index.ts';
import type { Clock, Result } from '../../../../runtime/index.ts';
import { watchAlways } from '../../../objects/store/resumable-watch.ts';
import { charterKey, sharingOf } from '../../../objects/federation/charter.ts';
import { connectToZone } from '../../../objects/federation/cross-zone-connection.ts';
import { countsOf } from '../../../objects/federation/zone-records.ts';
import type { Route } from '../route-table.ts';

/** How long a remote zone has to connect to a pod. */
const CROSS_ZONE_CONNECT_TIMEOUT_MS = 1_500;
/** For how many Service ports with session affinity the chosen zone is remembered. */
const AFFINITY_ENTRIES_LIMIT = 10_000;

type SoughtServicePort = Pick<Route, 'key' | 'namespace' | 'service' | 'port' | 'isSticky'>;

/** A reachable zone, and how many ready pods of the Service it has reported. */
export interface ServingZone {
  readonly name: string;
  readonly pods: number;
}

/** Routes connections to other zones. Does no work until a Service has no pod in this zone. */
export interface RemoteZoneRouter {
  /** The zones that may serve the Service port, in the order in which to try them. */
  readonly zones: (route: SoughtServicePort) => readonly ServingZone[];
  /** Whether other zones take part in the namespace, and so may have pods for its Services. */
  readonly isShared: (namespace: string) => boolean;
  /** Calls back when the set of shared namespaces may have changed. Returns a function that unsubscribes. */
  readonly onShared: (changed: () => void) => () => void;
  readonly connect: (
    zone: string,
    route: SoughtServicePort,
    client: string,
  ) => Promise<Result<Duplex>>;
}

/** The reachable zones that have ready pods of a Service, nearest first. Pure. */
export function servingZones(
  records: Pick<StoreView, 'get'>,
  zones: ReturnType<FederationLinks['zones']>,
  { namespace, service }: Pick<SoughtServicePort, 'namespace' | 'service'>,
): readonly ServingZone[] {
  const reachable = zones.filter(({ isHeard }) => isHeard);
  const sharing = reachable.length === 0 ? undefined : sharingOf(records, namespace);
  if (sharing === undefined) return [];
  const name = { resource: 'services', namespace, name: service } as const;
  return reachable
    .filter((zone) => sharing.among.includes(zone.name))
    .map((zone) => ({ ...zone, pods: countsOf(records, zone.name, name)?.ready ?? 0 }))
    .filter(({ pods }) => pods > 0)
    .sort((a, b) => (a.roundTripMs ?? Infinity) - (b.roundTripMs ?? Infinity) || 0)
    .map(({ name: zone, pods }) => ({ name: zone, pods }));
}

export function createRemoteZoneRouter(
  store: Pick<Store, 'view' | 'watch'>,
  links: Pick<FederationLinks, 'zones' | 'open'>,
  clock: Clock,
): RemoteZoneRouter {
  const { view: records } = store;
  /**
   * Round-trip times vary, so a Service with session affinity stays with the zone that answered last while that zone
   * has pods.
   */
  const stays = new Map<string, string>();
  return {
    zones: (route) => {
      const zones = servingZones(records, links.zones(), route);
      const stay = zones.find(({ name }) => name === stays.get(route.key));
      return stay === undefined ? zones : [stay, ...zones.filter((zone) => zone !== stay)];
    },
    isShared: (namespace) => sharingOf(records, namespace) !== undefined,
    onShared: (changed) =>
      watchAlways(store, charterKey, `${charterKey}\0`, { events: changed, skipped: changed }),
    connect: async (zone, { key, namespace, service, port, isSticky }, client) => {
      const target = { to: 'service', namespace, service, port, client } as const;
      const reached = await connectToZone(links, clock, {
        zone,
        passage: target,
        withinMs: CROSS_ZONE_CONNECT_TIMEOUT_MS,
      });
      if (reached.ok && isSticky) {
        stays.delete(key);
        stays.set(key, zone);
        if (stays.size > AFFINITY_ENTRIES_LIMIT) stays.delete(stays.keys().next().value!);
      }
      return reached;
    },
  };
}
