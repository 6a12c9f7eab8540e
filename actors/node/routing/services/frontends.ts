// The frontends of a Service port on this machine: each address and port at which it is reached, with the endpoints for
// clients there. Pure.

import { isIpAddress, specialIpProblems } from '../../../values/ip-addresses.ts';
import type { Family } from '../nftables/ruleset.ts';
import type { Endpoint, Route, TransportProtocol } from '../route-table.ts';

/** The group of endpoints for connections from inside or from outside the cluster. */
export type Side = 'inside' | 'outside';

export interface Frontend {
  readonly address: string;
  readonly port: number;
  readonly protocol: TransportProtocol;
  /**
   * Whether the frontend is only for local pods and host processes. It takes precedence over another frontend with the
   * same address.
   */
  readonly isNear: boolean;
  readonly isSticky: boolean;
  /** The session affinity timeout, if the Service has affinity. */
  readonly staySeconds: number;
  /** The allowed source ranges; empty allows all. */
  readonly sources: readonly string[];
  readonly endpoints: readonly Endpoint[];
  /**
   * Whether the internal or the external userspace proxy listener handles the endpoints that the kernel cannot reach.
   */
  readonly side: Side;
  /** A user specified the frontend's address, so the frontend applies only while this machine has that address. */
  readonly isNamed?: true;
  /** Whether a client that one endpoint refuses is sent to another endpoint a second later. */
  readonly isRetried?: boolean;
}

export const familyOf = (address: string): Family => (address.includes(':') ? 'ip6' : 'ip');

/**
 * `nodeAddresses` are this machine's addresses, for node ports. A Service never gets a port for which `isKept` is true:
 * the ports by which peers and users reach the machine.
 */
export function frontendsOf(
  route: Route,
  nodeAddresses: readonly string[],
  isDenied: (address: string, port: number) => boolean = () => false,
): readonly Frontend[] {
  const { port, protocol, isSticky, staySeconds, clusterIPs, endpoints, outside, nodePort } = route;
  const inside = {
    port,
    protocol,
    isSticky,
    staySeconds,
    isNear: false,
    sources: [],
    endpoints,
    side: 'inside',
  } as const;
  // Only for cluster IPs: refusals are dropped per address, which at other addresses would affect all ports of the
  // machine.
  const cluster = route.isRetried === true ? { ...inside, isRetried: true } : inside;
  const outer: readonly Pick<Frontend, 'address' | 'port' | 'sources'>[] = [
    ...outside.addresses.map((address) => ({ address, port, sources: [] })),
    ...outside.balancers.map((address) => ({ address, port, sources: outside.sources })),
    ...(nodePort === undefined
      ? []
      : nodeAddresses.map((address) => ({ address, port: nodePort, sources: [] }))),
  ];
  return [
    ...clusterIPs.map((address) => ({ ...cluster, address })),
    ...outer.flatMap((frontend): Frontend[] => {
      if (isDenied(frontend.address, frontend.port)) return [];
      if (!outside.isLocal) return [{ ...inside, ...frontend }];
      const { endpoints: local } = outside;
      return [
        { ...inside, ...frontend, endpoints: local, side: 'outside' },
        { ...inside, ...frontend, isNear: true },
      ];
    }),
  ];
}

/**
 * Where connections go while the proxy listener is not open. With no endpoints, that is the Service's own port on this
 * machine, where nothing listens, so clients are refused at once at every address.
 */
export function withoutProxy(
  { endpoints, outside, port }: Route,
  side: Side,
  clusterIP: string,
): { readonly address: string; readonly port: number } | undefined {
  const behind = side === 'inside' ? endpoints : outside.endpoints;
  return behind.length === 0 ? { address: clusterIP, port } : undefined;
}

/** The address at which the kernel reaches an endpoint; undefined if the endpoint needs the userspace proxy. */
export function directAddress(endpoint: Endpoint, family: Family): string | undefined {
  if ('podUid' in endpoint) {
    return endpoint.addresses?.find((address) => familyOf(address) === family);
  }
  const { address } = endpoint;
  const isPlain = isIpAddress(address) && specialIpProblems(address).length === 0;
  return isPlain && familyOf(address) === family ? address : undefined;
}

/**
 * Whether a userspace proxy listener is needed for some of the endpoints. With no endpoints, the listener forwards to
 * pods that other zones may have, except for external traffic under the policy `Local`, which is refused.
 */
export function needsProxy(route: Route, side: Side, family: Family): boolean {
  if (route.protocol === 'SCTP') return false;
  const { endpoints } = side === 'inside' ? route : route.outside;
  if (endpoints.length === 0) {
    return side === 'inside' && route.isSpread === true;
  }
  return endpoints.some((endpoint) => directAddress(endpoint, family) === undefined);
}
