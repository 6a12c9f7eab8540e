// Path MTU discovery: probes whether packets reach another machine over a link, and how large they may be.

import { isIpAddress } from '../../../values/ip-addresses.ts';
import { itemsIn, mtuOfRoute, type IpItem } from '../ip-output.ts';
import type { NetworkLinks } from './network-links.ts';
import { portsOf } from './overlay-links.ts';
import { ROUTE_PROTOCOL, type PathLink } from './route-plan.ts';
import type { PathProbes } from './path-probes.ts';
import { endpointOf } from './wireguard-peers.ts';

/** A link that reaches another machine without going through its peer. */
export type DirectLink = Exclude<PathLink, 'skein-mesh'>;

/** The encapsulation overhead of each link, assuming an IPv6 outer header. */
const OVERHEAD_BYTES: Readonly<Record<DirectLink, number>> = {
  'skein-wire': 80,
  'skein-lan': 70,
  plain: 0,
};
/** Tried if larger probes are lost: a size that fits through tunnels, and the IPv6 minimum. */
const TUNNEL_MTU = 1_380;
const LEAST_MTU = 1_280;
const SMALL_BYTES = 100;
const PROBE_TIMEOUT_MS = 1_000;
/**
 * Retries for the first probe: the two machines may not know of each other yet, and WireGuard repeats its handshake
 * only after five seconds.
 */
const HANDSHAKE_ATTEMPTS = 8;
const ATTEMPTS = 2;
const USUAL_MTU = 1_500;
/** Tried if a larger probe is lost without an ICMP error: Ethernet, and the sizes of common clouds and tunnels. */
const UNDERLAY_MTUS = [USUAL_MTU, 1_460, 1_400];

export interface CandidatePath {
  readonly link: DirectLink;
  /** Tunnel addresses of this machine and the other. */
  readonly from: string;
  readonly to: string;
  /** The `ip route` arguments for the path, from `routeArguments`. */
  readonly words: string;
  /** The underlay address of the other machine. For WireGuard it may be a host name. */
  readonly host: string;
  /** The WireGuard key of the other machine. */
  readonly key: string | undefined;
  readonly podPort: number;
  /** Whether pods send IPv6 over the path. */
  readonly hasIpv6: boolean;
}

/** The MTU of this path; undefined if no probe gets through. Pods keep using their current path meanwhile. */
export async function discoverPathMtu(
  links: NetworkLinks,
  probes: PathProbes,
  path: CandidatePath,
  signal: AbortSignal,
): Promise<number | undefined> {
  const { from, to, words, host } = path;
  const alone = `${to} ${words} proto ${ROUTE_PROTOCOL}`;
  const routed = await links.run([`ip route replace ${alone} src ${from}`]);
  if (!routed.ok) return undefined;
  const passes = async (bytes: number, attempts: number): Promise<boolean> => {
    for (let attempt = 0; attempt < attempts && !signal.aborted; attempt++) {
      if (await probes.ask(to, bytes, PROBE_TIMEOUT_MS)) return true;
    }
    return false;
  };
  try {
    // A name is resolved for each search, so a machine with a dynamic address is found again.
    const isName = !isIpAddress(host);
    for (const address of isName ? await probes.lookUp(host) : [host]) {
      const endpoint = `endpoint ${endpointOf(address, portsOf(path.podPort).wire)}`;
      if (isName) await links.run([`wg set skein-wire peer ${path.key} ${endpoint}`]);
      if (!(await passes(SMALL_BYTES, HANDSHAKE_ATTEMPTS))) continue;
      const underlay = (await currentEndpoint(links, path)) ?? address;
      const most = (await underlayMtu(links, probes, path, underlay)) - OVERHEAD_BYTES[path.link];
      // IPv6 needs its minimum, even if the underlay has to fragment it. IPv4 also fits a tunnel inside a tunnel.
      const least = path.hasIpv6 ? LEAST_MTU : Math.min(LEAST_MTU, most);
      const sizes = [most, TUNNEL_MTU].filter((mtu) => mtu > LEAST_MTU && mtu <= most);
      for (const mtu of new Set([...sizes, least])) {
        if (await passes(mtu, ATTEMPTS)) return mtu;
      }
    }
    return undefined;
  } finally {
    await links.run([`ip route del ${alone}`]);
  }
}

/** WireGuard sends to where the other machine's packets come from, which differs from its own address behind NAT. */
async function currentEndpoint(
  links: NetworkLinks,
  { link, key }: CandidatePath,
): Promise<string | undefined> {
  if (link !== 'skein-wire') return undefined;
  const output = await links.ask(`wg show skein-wire endpoints | grep -F '${key}'`);
  const address = output.ok ? /\s\[?([\da-f.:]+?)\]?:\d+$/m.exec(output.value)?.[1] : undefined;
  return address !== undefined && isIpAddress(address) ? address : undefined;
}

/**
 * The largest packet that reaches an underlay address in one piece. The outer packets of WireGuard and VXLAN lack the
 * don't-fragment bit, so routers would pass a probe of any size inside the tunnel. This probes beside the tunnel, as
 * `tracepath` does.
 */
async function underlayMtu(
  links: NetworkLinks,
  probes: PathProbes,
  { link, podPort }: CandidatePath,
  host: string,
): Promise<number> {
  const route = await routeTo(links, host);
  if (link === 'plain' || !route.hasGateway) return route.mtu;
  const arrives = (bytes: number): Promise<boolean> =>
    probes.isDelivered(host, portsOf(podPort).probes, bytes, PROBE_TIMEOUT_MS);
  const isConfirming = await arrives(SMALL_BYTES);
  let { mtu } = route;
  while (mtu > LEAST_MTU) {
    const hasArrived = (await arrives(mtu)) || (isConfirming && (await arrives(mtu)));
    // Once a router has reported a smaller MTU, this machine fragments the probe itself.
    const reported = (await routeTo(links, host)).mtu;
    // Behind a firewall that confirms nothing, only the usual size is assumed to work.
    if (reported >= mtu && (hasArrived || (!isConfirming && mtu <= USUAL_MTU))) break;
    mtu = reported < mtu ? reported : (UNDERLAY_MTUS.find((usual) => usual < mtu) ?? LEAST_MTU);
  }
  return mtu;
}

/** Whether an MTU-sized probe still gets through. */
export async function isPathOpen(
  probes: PathProbes,
  to: string,
  mtu: number,
  timeoutMs = PROBE_TIMEOUT_MS,
): Promise<boolean> {
  for (let attempt = 0; attempt < ATTEMPTS; attempt++) {
    if (await probes.ask(to, mtu, timeoutMs)) return true;
  }
  return false;
}

/** Whether a small packet reaches an underlay address, and the refusal comes back over the underlay too. */
export async function isUnderlayOpen(
  probes: PathProbes,
  host: string,
  podPort: number,
): Promise<boolean> {
  for (let attempt = 0; attempt < ATTEMPTS; attempt++) {
    if (await probes.isDelivered(host, portsOf(podPort).probes, SMALL_BYTES, PROBE_TIMEOUT_MS))
      return true;
  }
  return false;
}

/** The path MTU that the kernel has learned for this address, or else the MTU of the interface that leads to it. */
async function routeTo(
  links: NetworkLinks,
  host: string,
): Promise<{ readonly mtu: number; readonly hasGateway: boolean }> {
  const ask = async (command: string): Promise<IpItem | undefined> => {
    const output = await links.ask(`ip -json ${command}`);
    return output.ok ? itemsIn(output.value)[0] : undefined;
  };
  const route = await ask(`route get ${host}`);
  if (route === undefined) return { mtu: USUAL_MTU, hasGateway: false };
  const name = (route.dev ?? '').replaceAll(/\W/g, String.raw`\$&`);
  const mtu = mtuOfRoute(route) ?? (await ask(`link show dev ${name}`))?.mtu;
  return { mtu: mtu ?? USUAL_MTU, hasGateway: (route.gateway ?? route.via) !== undefined };
}
