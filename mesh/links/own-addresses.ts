// Chooses the addresses that a peer announces from those on which it listens. Pure.

import { formatHostPort, type HostPort } from './host-port.ts';

/** With its relays, a peer must stay within the 16 addresses that other peers accept in gossip. */
const ANNOUNCE_LIMIT = 8;

/** Whether a network interface belongs to the pod network. There is one for each pod. */
export const isPodLink = (link: string): boolean => /^(skein|veth|cni)/.test(link);

/** The machine's addresses by interface, the primary address first. */
type Interfaces = NodeJS.Dict<readonly { readonly address: string }[]>;

/**
 * Addresses of the pod network, and then loopback, are announced only if there is no other. Primary addresses come first,
 * because an interface may hold many addresses of load balancers.
 */
export function addressesToAnnounce(
  listened: readonly HostPort[],
  interfaces: Interfaces,
): readonly string[] {
  const own = Object.entries(interfaces).filter(([link]) => !isPodLink(link));
  const rank = ({ host }: HostPort): number =>
    Math.min(
      ...own
        .map(([, all = []]) => all.findIndex(({ address }) => address === host))
        .filter((at) => at >= 0),
    );
  const outside = listened.filter(({ host }) => !host.startsWith('127.') && host !== '::1');
  const ofMachine = outside.filter((one) => rank(one) < Infinity).sort((a, b) => rank(a) - rank(b));
  const chosen = [ofMachine, outside].find((some) => some.length > 0) ?? listened;
  return [...new Set(chosen.map(formatHostPort))].slice(0, ANNOUNCE_LIMIT);
}
