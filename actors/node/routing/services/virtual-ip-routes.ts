// The routes of a headless Service's virtual IPs, which lead to its pods with the port unchanged. Pure.

import { virtualIpsOf } from '../../../kinds/core/service-annotations.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import type { RemoteZones } from '../federation/remote-zones.ts';
import { spreadRoutes } from '../federation/spread-routes.ts';
import { ANY_PORT, routesOf, type EndpointHealth, type Route } from '../route-table.ts';
import { proxiedService, type ProxiedService } from './proxied-services.ts';

interface TransportPort {
  readonly protocol: string;
  readonly port: number;
}

const ALL_PORTS: readonly TransportPort[] = [
  { protocol: 'TCP', port: ANY_PORT },
  { protocol: 'UDP', port: ANY_PORT },
];

/** The headless Service as an ordinary Service with these cluster IPs, whose ports are their own target ports. */
export function asOrdinaryService(
  { service, slices }: ProxiedService,
  clusterIPs: readonly string[],
  wanted: readonly TransportPort[],
): ProxiedService {
  const byName = new Map(wanted.map((one) => [`${one.port}/${one.protocol}`, one]));
  const ports = [...byName].map(([name, { port, protocol }]) => ({ name, port, protocol }));
  // Headless Services ignore external IPs and session affinity.
  const ignored = { externalIPs: [], sessionAffinity: 'None' };
  const addressed = { clusterIP: clusterIPs[0] ?? '', clusterIPs: [...clusterIPs], ports };
  return {
    service: { ...service, spec: { ...service.spec, ...ignored, ...addressed } },
    slices: slices.map((slice) => ({ ...slice, ports })),
  };
}

/**
 * One route for all ports of each protocol. Connections to other zones need a proxy listener, which cannot tell the
 * port that a client asked for, so each port of the remote pods' aliases has a route of its own.
 */
export function virtualIpRoutes(
  view: Pick<ObjectView, 'get' | 'getByUid'>,
  remoteZones: RemoteZones,
  proxied: ProxiedService,
  health: EndpointHealth,
): readonly Route[] {
  const addresses = virtualIpsOf(proxied.service, remoteZones.holderOf);
  if (addresses.length === 0) return [];
  const { service, slices } = asOrdinaryService(proxied, addresses, ALL_PORTS);
  const remotePorts = remoteZones.aliases(proxied.service).flatMap(({ ports }) => ports);
  const remote = asOrdinaryService(proxied, addresses, remotePorts);
  return [
    ...routesOf(service, slices, health),
    ...(remotePorts.length === 0 ? [] : spreadRoutes(view, remoteZones, remote, health)),
  ].map((route) => ({ ...route, isVirtual: true }));
}

/**
 * The virtual IPs for DNS answers. None if an endpoint is outside the pod network, such as a `hostNetwork` pod, because
 * the kernel has no route to it. Paths and liveness do not count, so that answers do not change when a machine fails.
 */
export function routedVirtualIps(
  view: Pick<ObjectView, 'get' | 'listSelected'>,
  service: Stored<'Service'>,
  holderOf: RemoteZones['holderOf'],
  isInPodNetwork: (address: string) => boolean,
): readonly string[] {
  const addresses = virtualIpsOf(service, holderOf);
  if (addresses.length === 0) return addresses;
  const { namespace, name } = service.metadata;
  const isRouted = proxiedService(view, namespace, name)?.slices.every(({ endpoints }) =>
    endpoints.every((endpoint) => endpoint.addresses.every(isInPodNetwork)),
  );
  return isRouted === true ? addresses : [];
}
