// The routes and DNS endpoints of a Service in a spread namespace, including the aliases of remote pods. Pure.

import type { EndpointSlice } from 'kubernetes-types/discovery/v1.d.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import type { PodAlias } from '../../../objects/federation/pod-aliases.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import { familyOf } from '../../../objects/routing/range-rules.ts';
import { slicesOfService } from '../../../objects/routing/service-slices.ts';
import { DEFAULT_AFFINITY_SECONDS, routesOf } from '../route-table.ts';
import type { EndpointHealth, Route } from '../route-table.ts';
import type { ProxiedService } from '../services/proxied-services.ts';
import type { RemoteZones } from './remote-zones.ts';

/** Like `routesOf`. Ready pods of other zones are preferred to this zone's terminating or suspected pods. */
export function spreadRoutes(
  view: Pick<ObjectView, 'get' | 'getByUid'>,
  remoteZones: RemoteZones,
  { service, slices: all }: ProxiedService,
  health: EndpointHealth,
): readonly Route[] {
  const { namespace, name } = service.metadata;
  const slices = remoteZones.localSlices(view, service, all);
  const routes = routesOf(service, slices, health);
  if (service.spec?.internalTrafficPolicy === 'Local') {
    return routes.map((route) => ({ ...route, isNodeLocal: true }));
  }
  if (remoteZones.zones({ namespace, service: name }).every(({ pods }) => pods === 0)) {
    return routes.map((route) => ({ ...route, isSpread: true }));
  }
  const ready = slices.map((slice) => ({
    ...slice,
    endpoints: slice.endpoints.filter(({ conditions }) => conditions?.ready !== false),
  }));
  return routesOf(service, ready, { ...health, isSuspected: undefined }).map((route, index) => ({
    ...route,
    ...(route.outside.isLocal && { outside: routes[index]!.outside }),
    isSpread: true,
  }));
}

const NOT_EXTERNAL: Route['outside'] = {
  addresses: [],
  balancers: [],
  sources: [],
  isLocal: false,
  endpoints: [],
  healthPort: undefined,
  readyHere: 0,
};

/** One route without local endpoints for each port of each alias. */
export function aliasRoutes(
  { metadata }: Stored<'Service'>,
  aliases: readonly PodAlias[],
): readonly Route[] {
  const { namespace, name: service } = metadata;
  return aliases.flatMap(({ zone, pod, addresses, ports }) =>
    ports.map(({ name: portName = '', port, protocol }) => ({
      key: `${namespace}/${service}:${port}/${protocol}@${zone}/${pod}`,
      namespace,
      service,
      portName,
      port,
      protocol,
      clusterIP: addresses[0] ?? '',
      clusterIPs: addresses,
      nodePort: undefined,
      isSticky: false,
      staySeconds: DEFAULT_AFFINITY_SECONDS,
      endpoints: [],
      outside: NOT_EXTERNAL,
      isSpread: true,
      remotePod: { zone, name: pod },
    })),
  );
}

/** The slices from which DNS answers: those of this zone, and one for each alias. */
export function slicesForDns(
  view: Pick<ObjectView, 'get' | 'getByUid' | 'listSelected'>,
  remoteZones: RemoteZones | undefined,
  service: Stored<'Service'>,
): readonly EndpointSlice[] {
  const { namespace, name } = service.metadata;
  const own = slicesOfService(view, namespace, name);
  if (remoteZones?.isSpread(namespace) !== true) return own;
  const remote = remoteZones.aliases(service).flatMap(({ addresses, hostname, isReady, ports }) =>
    addresses.map((address): EndpointSlice => ({
      addressType: familyOf(address),
      ports: [...ports],
      endpoints: [
        {
          addresses: [address],
          conditions: { ready: isReady },
          ...(hostname !== undefined && { hostname }),
        },
      ],
    })),
  );
  return [...remoteZones.localSlices(view, service, own), ...remote];
}
