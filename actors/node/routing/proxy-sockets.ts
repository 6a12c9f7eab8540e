// Decides which userspace proxy listeners this peer opens for each route. Pure.

import { ANY_PORT, type Route } from './route-table.ts';
import { directAddress, familyOf, needsProxy, type Side } from './services/frontends.ts';

export interface ListenAddresses {
  /** The loopback address, which only this machine can reach. */
  readonly frontAddress: string;

  /** Whether the cluster addresses of Services are local to this machine. */
  readonly hasClusterAddresses: boolean;
}

export interface ProxySocket {
  /** A unique name. */
  readonly name: string;
  readonly routeKey: string;
  readonly host: string;
  readonly port: number;
  /** Whether another port may be used when the requested port is taken. */
  readonly isMovable: boolean;
  readonly protocol: 'TCP' | 'UDP';
  readonly side: Side;
  /**
   * `connections`: all connections to the Service. `rest`: connections that the kernel redirects here for endpoints
   * that it cannot reach. `health`: load balancer health checks (`healthCheckNodePort`).
   */
  readonly takes: 'connections' | 'rest' | 'health';
}

/** `isKernel` means that the kernel routes all Service addresses except the one on loopback. */
export function socketsOf(
  route: Route,
  addresses: ListenAddresses,
  isKernel: boolean,
): readonly ProxySocket[] {
  const { key: routeKey, port, protocol, nodePort, clusterIP, outside } = route;
  if (protocol === 'SCTP' || port === ANY_PORT) return [];
  const socket = (
    what: string,
    host: string,
    at: number,
    more: Partial<ProxySocket> = {},
  ): ProxySocket => ({
    name: `${routeKey}${what}`,
    routeKey,
    host,
    port: at,
    isMovable: false,
    protocol,
    side: 'inside',
    takes: 'connections',
    ...more,
  });
  const [nodeAddress = addresses.frontAddress] = route.machineAddresses ?? [];
  const { healthPort } = outside;
  const health =
    healthPort === undefined || !addresses.hasClusterAddresses
      ? []
      : [
          socket(` health ${nodeAddress} ${healthPort}`, nodeAddress, healthPort, {
            protocol: 'TCP',
            takes: 'health',
          }),
        ];
  const own =
    route.remotePod || route.isVirtual
      ? []
      : [socket('', addresses.frontAddress, port, { isMovable: true })];
  if (isKernel) {
    const sides = outside.isLocal ? (['inside', 'outside'] as const) : (['inside'] as const);
    const rests = proxyHostsOf(route).flatMap((host) =>
      sides
        .filter((side) => needsProxy(route, side, familyOf(host)))
        .map((side) => socket(restName(side, host), host, 0, { side, takes: 'rest' })),
    );
    return [...own, ...rests, ...health];
  }
  const atNode = { side: 'outside' } as const;
  return [
    ...own,
    ...(nodePort === undefined
      ? []
      : (route.listenAddresses ?? [nodeAddress]).map((host) =>
          socket(` nodePort ${host} ${nodePort}`, host, nodePort, atNode),
        )),
    ...(addresses.hasClusterAddresses && clusterIP !== ''
      ? [socket(` clusterIP ${clusterIP}`, clusterIP, port)]
      : []),
    ...health,
  ];
}

/** The local addresses of a route's `rest` sockets, one for each IP family that it serves. */
export const proxyHostsOf = ({ clusterIPs, foreignHost }: Route): readonly string[] =>
  foreignHost === undefined ? clusterIPs : [...clusterIPs, foreignHost];

/** The suffix after the route's key in the name of a `rest` socket. */
export const restName = (side: Side, host: string): string => ` ${side} ${host}`;

/** The route, reduced to the endpoints that a socket proxies to. */
export function routeAt(route: Route, { side, takes, host }: ProxySocket): Route {
  const { endpoints, isLocal } = route.outside;
  const seen = side === 'outside' ? { ...route, endpoints, isNodeLocal: isLocal } : route;
  if (takes !== 'rest') return seen;
  const family = familyOf(host);
  const rest = seen.endpoints.filter((endpoint) => directAddress(endpoint, family) === undefined);
  return rest.length > 0 ? { ...seen, endpoints: rest } : seen;
}
