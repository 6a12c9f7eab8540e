// Finds the network interface whose LAN contains an address. Pure.

import type { NetworkInterfaceInfo } from 'node:os';
import type { Random } from '../../../../runtime/index.ts';
import { addressAt, formatAddress, parseCidr } from '../../../values/cidr.ts';
import { isPodLink } from '../../../../mesh/index.ts';
import { contains } from '../../../objects/routing/range-rules.ts';

type Interfaces = Readonly<Record<string, readonly NetworkInterfaceInfo[] | undefined>>;

export interface LanLink {
  readonly link: string;
  /** Such as `192.0.2.7/24`. */
  readonly network: string;
}

/** Undefined when no network of this machine has the address. */
export function linkFor(address: string, interfaces: Interfaces): LanLink | undefined {
  const bits = address.includes(':') ? 128 : 32;
  for (const [link, known = []] of Object.entries(interfaces)) {
    if (isPodLink(link)) continue;
    const own = known.find(
      ({ internal, cidr }) =>
        !internal &&
        cidr !== null &&
        // A single address that was claimed for a load balancer does not identify a network.
        !cidr.endsWith(`/${bits}`) &&
        contains(cidr, `${address}/${bits}`),
    );
    if (own !== undefined) return { link, network: own.cidr! };
  }
  return undefined;
}

/** A random address in the network, except the first address, which is reserved. */
export function neighbourIn(network: string, random: Random): string {
  const range = parseCidr(network)!;
  const count = 2 ** (32 - range.bits);
  return formatAddress(addressAt(range, 1 + random.integer(Math.max(1, count - 2))));
}
