// Plans the routes and neighbours by which this machine reaches the pods of the others. Pure.
//
//   pod -> route to the range of the other machine -> one of these links -> that machine -> pod
//
//   plain       the LAN itself, where the zone trusts it
//   skein-wire  WireGuard of the kernel
//   skein-lan   unencrypted VXLAN, where the zone trusts its LAN
//   skein-mesh  VXLAN whose frames this peer carries over the mesh

import { firstAddress, formatAddress, parseCidr } from '../../../values/cidr.ts';
import type { LinkEntry, LinkEntries } from './network-links.ts';

export type PodLink = 'skein-wire' | 'skein-lan' | 'skein-mesh';

/** `plain` is not a link that Skein creates: packets leave unencapsulated through the LAN interface. */
export type PathLink = PodLink | 'plain';

/** The path by which packets to another machine's pods leave this machine. */
export interface PodPath {
  readonly link: PathLink;
  /** The path MTU. */
  readonly mtu: number;
}

export interface OtherMachine {
  readonly node: string;
  /** The machine's pod ranges, one per IP family. */
  readonly ranges: readonly string[];
  /** The machine's LAN address; absent if frames to it must be encrypted. */
  readonly lanAddress?: string;
  readonly path: PodPath;
}

/** A dummy address that no host has. Packets to it are redirected to this peer's socket. */
export const CARRIER_ADDRESS = '192.0.0.8';

/** Marks our routes, for people and for this peer's next run. */
export const ROUTE_PROTOCOL = 74;

/** A machine's own address in the pod network: the first of its range, which no pod gets. */
export const tunnelAddress = (range: string): string =>
  formatAddress(firstAddress(parseCidr(range)!));

/** The MAC address is derived from the range, so that it need not be advertised. */
export function linkAddress(range: string): string {
  const bytes = firstAddress(parseCidr(range)!).toByteArray();
  // Bytes 5 to 8 of an IPv6 range are the part of the prefix that differs between machines.
  const four = bytes.length === 4 ? bytes : bytes.slice(4, 8);
  return ['0a', '58', ...four.map((byte) => byte.toString(16).padStart(2, '0'))].join(':');
}

/**
 * The next hop for a range. For IPv6 it is link-local, since the kernel rejects a next hop that it would reach over
 * another link.
 */
function gatewayTo(range: string, mac: string): string {
  if (!range.includes(':')) return tunnelAddress(range);
  const digits = mac.replaceAll(':', '');
  // In the canonical form, which is how the kernel prints it.
  return tunnelAddress(`fe80::${digits.slice(4, 8)}:${digits.slice(8)}/128`);
}

/**
 * The `ip route` arguments for a range over a link: `via 10.244.2.0 dev skein-mesh onlink`. `host` is the machine's LAN
 * address.
 */
export function routeArguments(range: string, mac: string, link: PathLink, host: string): string {
  if (link === 'plain') return `via ${host}`;
  // WireGuard picks the peer by its allowed IPs, so no next hop is needed.
  if (link === 'skein-wire') return `dev ${link}`;
  return `via ${gatewayTo(range, mac)} dev ${link}${range.includes(':') ? '' : ' onlink'}`;
}

/** `own` are the pod ranges of this machine. */
export function podRoutes(
  own: readonly string[],
  others: readonly OtherMachine[],
  links: readonly PodLink[],
): LinkEntries {
  return new Map(others.flatMap((other) => entriesOf(own, other, links)));
}

function entriesOf(
  own: readonly string[],
  { ranges, lanAddress, path }: OtherMachine,
  links: readonly PodLink[],
): (readonly [string, LinkEntry])[] {
  const [main] = ranges;
  if (main === undefined) return [];
  const mac = linkAddress(main);
  const destinations = { 'skein-mesh': CARRIER_ADDRESS, 'skein-lan': lanAddress } as const;
  const frames = (['skein-mesh', 'skein-lan'] as const).flatMap((link) => {
    const to = destinations[link];
    if (to === undefined || !links.includes(link)) return [];
    const fdbEntry: readonly [string, LinkEntry] = [
      `place ${mac} ${link}`,
      {
        put: `bridge fdb replace ${mac} dev ${link} dst ${to} self permanent`,
        drop: `bridge fdb del ${mac} dev ${link} dst ${to} self`,
      },
    ];
    return [fdbEntry, ...ranges.map((range) => neighbourOf(range, mac, link))];
  });
  const routes = ranges.flatMap((range) => {
    const source = own.find((each) => each.includes(':') === range.includes(':'));
    if (source === undefined) return [];
    return [
      routeTo(range, routeArguments(range, mac, path.link, lanAddress ?? ''), source, path.mtu),
    ];
  });
  return [...frames, ...routes];
}

function neighbourOf(range: string, mac: string, link: PodLink): readonly [string, LinkEntry] {
  const address = gatewayTo(range, mac);
  const put = `ip neigh replace ${address} lladdr ${mac} dev ${link} nud permanent`;
  return [`neighbour ${address} ${link}`, { put, drop: `ip neigh del ${address} dev ${link}` }];
}

/** `own` is this machine's pod range, whose first address is the source address for host processes. */
function routeTo(
  range: string,
  nextHop: string,
  own: string,
  mtu: number,
): readonly [string, LinkEntry] {
  const args = `${nextHop} proto ${ROUTE_PROTOCOL} src ${tunnelAddress(own)} mtu ${mtu}`;
  const drop = `ip route del ${range} proto ${ROUTE_PROTOCOL}`;
  return [`route ${range}`, { put: `ip route replace ${range} ${args}`, drop }];
}
