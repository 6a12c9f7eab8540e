// The records in which a zone reports on a spread namespace as a whole.
//
//   /skein/zones/counts/paris/shop/reports/kinds        the optional kinds that the zone mirrors
//                                          /local       the objects that exist or run only in that zone
//                                          /originals   whether the zone still has a home zone's objects
//                                          /images      the loaded images that the namespace's workloads use
//                                          /registries  the registries at which they use the zone's default credentials
//                                          /addresses   the public addresses of Ingresses, Gateways and LoadBalancers

import { z } from 'zod';
import {
  prefixEnd,
  watchAlways,
  type KeyValue,
  type Store,
  type StoreView,
} from '../../../consensus/index.ts';
import { countsPrefix, readReport } from './zone-records.ts';
import { ALL_COUNTS_PREFIX, reportKey, REPORTS_RESOURCE } from './record-prefixes.ts';

export interface NamespaceReport<T> {
  readonly key: (zone: string, namespace: string) => string;
  /** The namespace of a key of this report, by any zone; undefined for other keys. */
  readonly namespaceOf: (key: string) => string | undefined;
  /** Undefined if the zone has reported nothing, or something invalid. */
  readonly read: (
    records: Pick<StoreView, 'get'>,
    zone: string,
    namespace: string,
  ) => T | undefined;
}

export function namespaceReport<T>(name: string, schema: z.ZodType<T>): NamespaceReport<T> {
  const parsed = new WeakMap<KeyValue, T | undefined>();
  const pattern = new RegExp(`^${countsPrefix('[^/]+')}([^/]+)/${REPORTS_RESOURCE}/${name}$`);
  const key: NamespaceReport<T>['key'] = (zone, namespace) => reportKey(zone, namespace, name);
  return {
    key,
    namespaceOf: (at) => pattern.exec(at)?.[1],
    read: (records, zone, namespace) => {
      const kv = records.get(key(zone, namespace));
      if (kv === undefined) return undefined;
      if (!parsed.has(kv)) parsed.set(kv, readReport(records, kv.key, schema));
      return parsed.get(kv);
    },
  };
}

export const reportedName: z.ZodString = z.string().min(1).max(512);

/** Calls back with the namespace of each changed report, or with none if changes were missed. */
export const watchReports = (
  store: Pick<Store, 'view' | 'watch'>,
  changed: (namespace: string | undefined) => void,
): (() => void) =>
  watchAlways(store, ALL_COUNTS_PREFIX, prefixEnd(ALL_COUNTS_PREFIX), {
    events: (events) => {
      for (const { kv } of events) {
        const [, namespace, resource] = kv.key.slice(ALL_COUNTS_PREFIX.length).split('/');
        if (resource === REPORTS_RESOURCE) changed(namespace);
      }
    },
    skipped: () => changed(undefined),
  });
