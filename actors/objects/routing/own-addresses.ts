// The addresses of this peer's machine, which may change at any time. `actors/peer/host/addresses/` follows them.

export interface OwnAddresses {
  /** For traffic between machines. It is 127.0.0.1 until the machine has had an address. */
  readonly internal: string;
  /** The addresses that the machine has now, the internal one first, without floating /32 addresses. */
  readonly all: readonly string[];
  /** Every address at which clients may reach the machine, floating ones too. None of a bridge for containers. */
  readonly reachable?: readonly string[];
  /** The source addresses of the default routes. Behind 1:1 NAT, packets for a public address arrive at these. */
  readonly defaults: readonly string[];
  /** By interface, the machine's own IPv4 address where masquerading could take a floating one instead. */
  readonly linkSources?: Readonly<Record<string, string>>;
  /** For clients, unless the user has given others. */
  readonly detectedPublic: readonly string[];
  /** Whether the machine reaches the outside by IPv6, and has never had an IPv4 default route. */
  readonly isIpv6Only?: boolean;
  /** The internal address that the machine should have and lacks; empty if it never had one. */
  readonly missing?: string;
}

export interface AddressSource {
  readonly current: () => OwnAddresses;
  /** Calls back after each change. Returns a function that stops watching. */
  readonly watch: (changed: () => void) => () => void;
}

export function fixedAddress(internal: string): AddressSource {
  const addresses = { internal, all: [internal], defaults: [], detectedPublic: [] };
  return { current: () => addresses, watch: () => () => undefined };
}

/** Whether this interface is usually one of containers, VMs or tunnels, which external clients do not reach. */
export const isInnerLink = (link: string): boolean =>
  /^(veth|cni|docker|br-|virbr|flannel|cali|cilium|lxc|kube|nodelocaldns|podman|skein)/.test(link);

/** The address by which a socket on this wildcard is reached now: the internal one, or else loopback. */
export function presentAddress({ internal, all }: OwnAddresses, wildcard = '::'): string {
  const usable = all.filter((address) => wildcard === '::' || !address.includes(':'));
  if (usable.includes(internal)) return internal;
  return (all.includes(internal) ? usable[0] : undefined) ?? '127.0.0.1';
}
