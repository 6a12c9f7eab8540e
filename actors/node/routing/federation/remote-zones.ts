// What this peer knows about the pods that other zones have for a spread Service, and about their aliases.

import { prefixEnd, watchAlways, type Store } from '../../../../consensus/index.ts';
import type { FederationLinks } from '../../../../mesh/index.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import { charterKey, spreadOf } from '../../../objects/federation/charter.ts';
import { serviceRecordOf } from '../../../objects/federation/endpoint-reports.ts';
import type { EndpointReport } from '../../../objects/federation/endpoint-reports.ts';
import { localSlices } from '../../../objects/federation/local-endpoints.ts';
import { aliasesOf, serviceOfRecord } from '../../../objects/federation/pod-aliases.ts';
import type { PodAlias } from '../../../objects/federation/pod-aliases.ts';
import { zonesPrefix } from '../../../objects/federation/record-prefixes.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import { addressKey } from '../../../objects/routing/service-addresses.ts';

type Service = Stored<'Service'>;
type Slices = readonly Stored<'EndpointSlice'>[];

/** A reachable zone, and what it has reported about a Service. */
export interface ServingZone {
  readonly name: string;
  /** The number of ready endpoints. */
  readonly pods: number;
  /** Undefined until the zone has reported on the Service. */
  readonly report: EndpointReport | undefined;
}

export interface RemoteZones {
  /**
   * The reachable zones with ready endpoints of the Service, nearest first, or else those with terminating ones that
   * still serve. With `zone`: that zone, ready or not.
   */
  readonly zones: (
    of: { readonly namespace: string; readonly service: string },
    zone?: string,
  ) => readonly ServingZone[];
  /** Whether other zones take part in the namespace, and so may have pods for its Services. */
  readonly isSpread: (namespace: string) => boolean;
  /** The slices without the endpoints that belong to other zones. */
  readonly localSlices: (
    view: Pick<ObjectView, 'get' | 'getByUid'>,
    service: Service,
    slices: Slices,
  ) => Slices;
  /** The aliases of the Service's pods in reachable zones. */
  readonly aliases: (service: Service) => readonly PodAlias[];
  /** The uid of the Service that holds this cluster IP or alias. */
  readonly holderOf: (address: string) => string | undefined;
  /**
   * Calls back with NAMESPACE/NAME when the answers above may have changed for one Service, and without an argument
   * when they may have changed for any. Returns a function that unsubscribes.
   */
  readonly watch: (changed: (service?: string) => void) => () => void;
}

export function createRemoteZones(
  store: Pick<Store, 'view' | 'watch'>,
  links: Pick<FederationLinks, 'zones' | 'onZones'>,
): RemoteZones {
  const { view: records } = store;
  const reachable = (namespace: string): readonly string[] => {
    const spread = spreadOf(records, namespace);
    if (spread === undefined) return [];
    return links
      .zones()
      .filter(({ name, isReachable }) => isReachable && spread.among.includes(name))
      .sort((a, b) => (a.roundTripMs ?? Infinity) - (b.roundTripMs ?? Infinity) || 0)
      .map(({ name }) => name);
  };
  return {
    zones: ({ namespace, service }, zone) => {
      const all = reachable(namespace).map((name) => ({
        name,
        record: serviceRecordOf(records, name, namespace, service),
      }));
      const count = all.some(({ record }) => record.ready > 0) ? 'ready' : 'draining';
      return all
        .filter(({ name, record }) =>
          zone === undefined ? (record[count] ?? 0) > 0 : name === zone,
        )
        .map(({ name, record }) => ({ name, pods: record.ready, report: record.endpoints }));
    },
    isSpread: (namespace) => spreadOf(records, namespace) !== undefined,
    localSlices: (view, service, slices) => localSlices(view, records, service, slices),
    aliases: ({ metadata }) => {
      const { namespace, name, uid } = metadata;
      const record = aliasesOf(records, namespace, name);
      if (record === undefined || record.uid !== uid) return [];
      const zones = reachable(namespace);
      return record.aliases.filter(({ zone }) => zones.includes(zone));
    },
    holderOf: (address) => records.get(addressKey(address))?.value,
    watch: (changed) => {
      const stops = [
        links.onZones(() => changed()),
        watchAlways(store, zonesPrefix, prefixEnd(zonesPrefix), {
          events: (events) => {
            for (const { kv } of events) {
              const service = serviceOfRecord(kv.key);
              if (service !== undefined || kv.key === charterKey) changed(service);
            }
          },
          skipped: () => changed(),
        }),
      ];
      return () => stops.forEach((stop) => stop());
    },
  };
}
