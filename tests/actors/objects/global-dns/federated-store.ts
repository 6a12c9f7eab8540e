// The store of the zone paris, in a federation of three zones with a delegated domain.

import { charterKey, ownZoneKey } from '../../../../actors/objects/federation/charter.ts';
import type { DelegatedDomain } from '../../../../actors/objects/global-dns/delegated-domain.ts';
import type { ZoneEndpoint } from '../../../../actors/objects/global-dns/domains.ts';
import { createMemoryStore, type MemoryStore } from '../memory-store.ts';
import { testCharter } from '../stored-values.ts';

export const ENDPOINTS: readonly ZoneEndpoint[] = [
  { zone: 'london', node: 'm1', addresses: ['198.51.100.1'] },
  { zone: 'oslo', node: 'o1', addresses: ['203.0.113.1'] },
  { zone: 'paris', node: 'm1', addresses: ['192.0.2.1'] },
  { zone: 'paris', node: 'm2', addresses: ['192.0.2.2'] },
];

export const DOMAIN: DelegatedDomain = {
  name: 'apps.example.org',
  servers: [
    { name: 'ns1.apps.example.org', ...ENDPOINTS[0]! },
    { name: 'ns2.apps.example.org', ...ENDPOINTS[2]! },
  ],
};

/** `shop` is spread to all zones, `duo` to those with a name server, and `north` to paris and oslo. */
export function federatedStore(
  more: Readonly<Record<string, string>> = {},
  drained = '',
): MemoryStore {
  const home = { home: 'paris', term: 1 };
  const charter = testCharter({
    zones: Object.fromEntries(
      ENDPOINTS.map(({ zone }) => [zone, zone === drained ? { isDrained: true } : {}]),
    ),
    namespaces: {
      shop: { ...home, writers: { zone: 'paris', fence: { maxDataLossMs: 0, version: 1 } } },
      duo: { ...home, zones: ['london', 'paris'], writers: { zone: 'paris' } },
      north: { ...home, zones: ['oslo', 'paris'] },
    },
    domains: [DOMAIN],
  });
  const records = {
    [charterKey]: JSON.stringify(charter),
    [ownZoneKey]: 'paris',
    ...more,
  };
  const store = createMemoryStore();
  store.apply({
    compare: [],
    success: Object.entries(records).map(([key, value]) => ({ type: 'put', key, value })),
  });
  return store;
}
