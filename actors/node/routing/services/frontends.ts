// Where a port of a Service is reached on this machine: at each address, with the endpoints for those who come there. Pure.

import { isIpAddress, specialIpProblems } from '../../../values/ip-addresses.ts';
import type { Family } from '../nftables/ruleset.ts';
import type { Endpoint, Route, TransportProtocol } from '../route-table.ts';

/** The group of endpoints for connections from inside or from outside the cluster. */
export type Side = 'inside' | 'outside';

export interface Place {
  readonly address: string;
  readonly port: number;
  readonly protocol: TransportProtocol;
  /** Whether this is only for pods and programs of this machine. It goes before another place of the same address. */
  readonly isNear: boolean;
  readonly isSticky: boolean;
  /** How long a client stays after its last connection began, if it does. */
  readonly staySeconds: number;
  /** The ranges that may come here; all when there are none. */
  readonly sources: readonly string[];
  readonly endpoints: readonly Endpoint[];
  /** Whose front stands for the endpoints that the kernel does not reach. */
  readonly side: Side;
  /** Somebody named the address, so it only counts while it is one of this machine. */
  readonly isNamed?: true;
  /** Whoever is refused by one endpoint comes to another a second later. */
  readonly isRetried?: boolean;
}

export const familyOf = (address: string): Family => (address.includes(':') ? 'ip6' : 'ip');

/**
 * `nodeAddresses` are those of this machine, at which node ports are. A Service does not get what `isKept`: the ports
 * by which peers and people reach a machine.
 */
export function placesOf(
  route: Route,
  nodeAddresses: readonly string[],
  isKept: (address: string, port: number) => boolean = () => false,
): readonly Place[] {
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
  // Whoever is refused hears nothing of it, and at other addresses that would hold for all ports of the machine.
  const cluster = route.isRetried === true ? { ...inside, isRetried: true } : inside;
  const outer: readonly Pick<Place, 'address' | 'port' | 'sources'>[] = [
    ...outside.addresses.map((address) => ({ address, port, sources: [] })),
    ...outside.balancers.map((address) => ({ address, port, sources: outside.sources })),
    ...(nodePort === undefined
      ? []
      : nodeAddresses.map((address) => ({ address, port: nodePort, sources: [] }))),
  ];
  return [
    ...clusterIPs.map((address) => ({ ...cluster, address })),
    ...outer.flatMap((place): Place[] => {
      if (isKept(place.address, place.port)) return [];
      if (!outside.isLocal) return [{ ...inside, ...place }];
      const { endpoints: local } = outside;
      return [
        { ...inside, ...place, endpoints: local, side: 'outside' },
        { ...inside, ...place, isNear: true },
      ];
    }),
  ];
}

/**
 * Where connections go while a front is not open. Without any endpoint that is the Service's own port on this machine,
 * where no front listens: whoever comes is refused at once, to whatever address.
 */
export function withoutFront(
  { endpoints, outside, port }: Route,
  side: Side,
  clusterIP: string,
): { readonly address: string; readonly port: number } | undefined {
  const behind = side === 'inside' ? endpoints : outside.endpoints;
  return behind.length === 0 ? { address: clusterIP, port } : undefined;
}

/** The address at which the kernel reaches an endpoint; undefined where a front has to. */
export function directAddress(endpoint: Endpoint, family: Family): string | undefined {
  if ('podUid' in endpoint) {
    return endpoint.addresses?.find((address) => familyOf(address) === family);
  }
  const { address } = endpoint;
  const isPlain = isIpAddress(address) && specialIpProblems(address).length === 0;
  return isPlain && familyOf(address) === family ? address : undefined;
}

/**
 * Whether a front stands for some of the endpoints. Where there are none it stands for those of other zones, which may
 * have some. What comes from outside for this machine's pods alone is refused then.
 */
export function needsFront(route: Route, side: Side, family: Family): boolean {
  if (route.protocol === 'SCTP') return false;
  const { endpoints } = side === 'inside' ? route : route.outside;
  if (endpoints.length === 0) {
    return side === 'inside' && route.protocol === 'TCP' && route.isShared === true;
  }
  return endpoints.some((endpoint) => directAddress(endpoint, family) === undefined);
}
