// A default route for tests, each of which overrides the fields that it is about.

import { createRemoteZones } from '../../../../actors/node/routing/federation/remote-zones.ts';
import { standaloneLinks } from '../../../../mesh/index.ts';
import { createMemoryStore } from '../../objects/memory-store.ts';
import type { Route } from '../../../../actors/node/routing/route-table.ts';

/** For a zone that is not federated. */
export const nowhereElse = createRemoteZones(createMemoryStore(), standaloneLinks);

/** Its endpoints answer those from outside as well. */
export function someRoute(over: Partial<Route> = {}): Route {
  const endpoints = over.endpoints ?? [];
  const clusterIP = over.clusterIP ?? '';
  return {
    key: 'default/web:80',
    namespace: 'default',
    service: 'web',
    portName: 'http',
    port: 80,
    protocol: 'TCP',
    clusterIP,
    clusterIPs: clusterIP === '' ? [] : [clusterIP],
    nodePort: undefined,
    isSticky: false,
    staySeconds: 10_800,
    endpoints,
    outside: {
      addresses: [],
      balancers: [],
      sources: [],
      isLocal: false,
      endpoints,
      healthPort: undefined,
      readyHere: 0,
    },
    ...over,
  };
}
