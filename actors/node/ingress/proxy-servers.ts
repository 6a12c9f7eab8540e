// Computes the proxy's backend servers for a Service: pod IPs where they are reachable, and the Service's own address
// for the rest, including the pods of other zones. Pure.

import { canonicalAddress } from '../../values/cidr.ts';
import type { Stored } from '../../kinds/kinds.ts';
import { podAtAddress } from '../../objects/federation/local-endpoints.ts';
import type { HttpBackend } from '../../objects/ingress/http-routes.ts';
import type { ObjectView } from '../../objects/objects.ts';
import { slicesOfService } from '../../objects/routing/service-slices.ts';
import type { RemoteZones } from '../routing/federation/remote-zones.ts';
import { spreadRoutes } from '../routing/federation/spread-routes.ts';
import { routesOf } from '../routing/route-table.ts';
import type { Endpoint, EndpointHealth, Route } from '../routing/route-table.ts';
import { crossNamespaceRefusal, mayConnect, mayUseRemotePods } from './backend-access.ts';
import type { AddressRules } from './backend-access.ts';
import type { HostAddresses } from './external-hosts.ts';
import type { ProxyServer } from './proxy-site.ts';

export interface ServerReachability extends AddressRules {
  readonly view: ObjectView;
  readonly hostAddresses: HostAddresses;
  readonly endpointHealth: EndpointHealth;
  /** Whether this machine can reach a pod on another node directly by the pod's address. */
  readonly isDirect: (node: string, address: string) => boolean;
  readonly remoteZones?: RemoteZones;
  /** Where this machine serves a port of a Service; undefined while it does not. */
  readonly listenerOf: (
    backend: HttpBackend,
    clusterIP: string,
  ) => Omit<ProxyServer, 'weight'> | undefined;
}

const PORT_LIMIT = 65_535;

export function serversOf(
  backend: HttpBackend,
  reachability: ServerReachability,
): readonly ProxyServer[] {
  const { namespace, service: name, port } = backend;
  const { view, endpointHealth, hostAddresses, remoteZones } = reachability;
  if (backend.externalHost !== undefined) {
    return (hostAddresses.get(backend.externalHost) ?? [])
      .filter((address) => mayConnect(reachability, backend, address, port))
      .map((address) => ({ address, port, weight: 1 }));
  }
  const service = view.get('Service', namespace, name);
  if (service === undefined) return [];
  const clusterIP = service.spec?.clusterIP ?? 'None';
  // The proxy connects to pods directly, so the Service needs no cluster IP.
  const addressed = { ...service, spec: { ...service.spec, clusterIP: '' } };
  const slices = slicesOfService(view, namespace, name);
  const routes = remoteZones?.isSpread(namespace)
    ? spreadRoutes(view, remoteZones, { service: addressed, slices }, endpointHealth)
    : routesOf(addressed, slices, endpointHealth);
  const route = routes.find((one) => one.port === port && one.protocol === 'TCP');
  const all = route?.endpoints ?? [];
  if (all.length === 0 && route?.isSpread)
    return remoteServers(backend, service, route, reachability);
  const endpoints = all.filter((endpoint) => isAllowed(endpoint, backend, reachability));
  const direct = endpoints.flatMap((endpoint) => serverAddressOf(endpoint, reachability));
  const servers = direct.map((address) => ({ ...address, weight: 1 }));
  // The Service's address would also lead to the endpoints that are not allowed.
  const left = endpoints.length < all.length ? 0 : endpoints.length - direct.length;
  const listener =
    left === 0 || clusterIP === 'None' ? undefined : reachability.listenerOf(backend, clusterIP);
  // The Service's address stands in for all pods that are reachable only through it, and is weighted accordingly.
  return listener === undefined
    ? servers
    : [...servers, { ...listener, weight: Math.min(left, 256) }];
}

/** The userspace proxy forwards to other zones: at the Service's address, or for a headless Service at the aliases. */
function remoteServers(
  backend: HttpBackend,
  service: Stored<'Service'>,
  route: Route,
  reachability: ServerReachability,
): readonly ProxyServer[] {
  const { remoteZones, listenerOf } = reachability;
  const zones = remoteZones?.zones(route) ?? [];
  const isUsable = zones.every(({ report }) =>
    mayUseRemotePods(
      reachability,
      backend,
      route.portName,
      report?.isTruncated ? undefined : report?.groups,
    ),
  );
  if (zones.length === 0 || !isUsable) return [];
  const clusterIP = service.spec?.clusterIP ?? 'None';
  const aliases = clusterIP === 'None' ? remoteZones!.aliases(service) : [];
  // The aliases follow a zone's report a moment later, so they may disagree with it.
  const hasReady = aliases.some(({ isReady }) => isReady);
  const listeners =
    clusterIP === 'None'
      ? aliases.flatMap(({ zone, isReady, addresses, ports }) => {
          const port = ports.find(({ name }) => name === route.portName)?.port;
          const isUsed = hasReady ? isReady : zones.some(({ name }) => name === zone);
          return isUsed && port !== undefined
            ? listenerOf({ ...backend, port }, addresses[0]!)
            : [];
        })
      : [listenerOf(backend, clusterIP)];
  return listeners.flatMap((listener) =>
    listener === undefined ? [] : { ...listener, weight: 1 },
  );
}

/** A hand-written EndpointSlice may name the pods of other namespaces, too. */
function isAllowed(endpoint: Endpoint, backend: HttpBackend, rules: ServerReachability): boolean {
  const { view, network } = rules;
  const { namespace, client = namespace } = backend;
  const pod =
    'address' in endpoint
      ? podAtAddress(view, network, endpoint.address)
      : view.getByUid('Pod', endpoint.podUid);
  if (pod !== undefined)
    return crossNamespaceRefusal(view, backend, pod, endpoint.port) === undefined;
  if (client === namespace || !('address' in endpoint)) return true;
  return mayConnect(rules, backend, endpoint.address, endpoint.port);
}

function serverAddressOf(
  endpoint: Endpoint,
  { view, endpointHealth, isDirect }: ServerReachability,
): readonly Omit<ProxyServer, 'weight'>[] {
  // Users may write any number into an EndpointSlice, and HAProxy rejects a configuration with an invalid port.
  if (endpoint.port < 1 || endpoint.port > PORT_LIMIT) return [];
  if ('address' in endpoint) {
    // HAProxy also rejects an unresolvable host name. The userspace proxy resolves names at connection time instead.
    const address = canonicalAddress(endpoint.address);
    return address === undefined ? [] : [{ address, port: endpoint.port }];
  }
  const { node, podUid, port } = endpoint;
  const address = view.getByUid('Pod', podUid)?.status?.podIP ?? '';
  const isReached = address !== '' && (node === endpointHealth.node || isDirect(node, address));
  return isReached ? [{ address, port }] : [];
}
