// Host ownership: a host belongs to the namespace it is reserved for, or else to the namespace that claimed it first.
// Pure.

import type { Claim, Claims } from './claims.ts';
import { DEFAULT_LISTEN_PORTS, wildcardOf, type HostPort } from './http-routes.ts';
import { reservedFor, type Reservations } from './reservations.ts';

/** Why a namespace may not use a host. */
export interface HostRefusal {
  readonly reason: 'HostReserved' | 'HostnameTaken';
  readonly message: string;
}

export interface HostOwners {
  /** All claims must be made before the first query. */
  readonly claim: (namespace: string, hostPort: HostPort) => void;
  /** Infinity if the namespace has not claimed the host. */
  readonly ticketOf: (namespace: string, hostPort: HostPort) => number;
  readonly ownerOf: (hostPort: HostPort) => string | undefined;
  /** The other namespace, if any, that claimed this host or a wildcard covering it before `namespace` did. */
  readonly rivalOf: (namespace: string, hostPort: HostPort) => string | undefined;
  /**
   * Refuses a Gateway the use of another namespace's host, unless the route belongs to the namespace that owns the
   * host.
   */
  readonly refuseGateway: (
    gatewayNamespace: string,
    routeNamespace: string,
    hostPort: HostPort,
  ) => HostRefusal | undefined;
}

/** Ports 80 and 443 are claimed together, as are the wildcards of Ingresses and Gateways. */
export const hostKey = ({ port, host }: HostPort): string =>
  `${DEFAULT_LISTEN_PORTS.some((listener) => listener.port === port) ? 'web' : port} ${host.replace('**', '*')}`;

/** Refuses a host that is reserved for a namespace other than the given ones. */
export function refuseReserved(
  reservations: Reservations,
  namespaces: readonly string[],
  host: string,
): HostRefusal | undefined {
  const owner = reservedFor(reservations, host);
  if (owner === undefined || namespaces.includes(owner)) return undefined;
  const message = `${host.replace('**', '*')} is not served: it is reserved for namespace ${owner}`;
  return { reason: 'HostReserved', message };
}

export function createHostOwners(claims: Claims, reservations: Reservations): HostOwners {
  const sites = new Map<string, { first: string; readonly claims: Map<string, Claim> }>();
  const claimOf = (namespace: string, hostPort: HostPort): Claim | undefined =>
    sites.get(hostKey(hostPort))?.claims.get(namespace);
  const ticketOf: HostOwners['ticketOf'] = (namespace, hostPort) =>
    claimOf(namespace, hostPort)?.ticket ?? Infinity;
  const rivalOf: HostOwners['rivalOf'] = (namespace, hostPort) => {
    if (hostPort.host === '' || reservedFor(reservations, hostPort.host) !== undefined)
      return undefined;
    const first = sites.get(hostKey(hostPort))?.first ?? namespace;
    if (first !== namespace) return first;
    const wildcard = { port: hostPort.port, host: wildcardOf(hostPort.host) };
    const wider = sites.get(hostKey(wildcard))?.first ?? namespace;
    const isEarlier = ticketOf(wider, wildcard) < ticketOf(namespace, hostPort);
    return wider !== namespace && isEarlier ? wider : undefined;
  };
  return {
    claim: (namespace, hostPort) => {
      const name = hostKey(hostPort);
      const site = sites.getOrInsertComputed(name, () => ({
        first: namespace,
        claims: new Map<string, Claim>(),
      }));
      if (site.claims.has(namespace)) return;
      const claim = claims.declare(namespace, name);
      site.claims.set(namespace, claim);
      if (claim.take() < site.claims.get(site.first)!.ticket) site.first = namespace;
    },
    ticketOf,
    ownerOf: (hostPort) =>
      reservedFor(reservations, hostPort.host) ?? sites.get(hostKey(hostPort))?.first,
    rivalOf,
    refuseGateway: (gatewayNamespace, routeNamespace, hostPort) => {
      const reserved = refuseReserved(
        reservations,
        [gatewayNamespace, routeNamespace],
        hostPort.host,
      );
      if (reserved !== undefined || claimOf(gatewayNamespace, hostPort)?.isInherited)
        return reserved;
      const rival = rivalOf(gatewayNamespace, hostPort);
      if (rival === undefined || rival === routeNamespace) return undefined;
      const message = `${hostPort.host.replace('**', '*')} is not served: namespace ${rival} claimed it first`;
      return { reason: 'HostnameTaken', message };
    },
  };
}
