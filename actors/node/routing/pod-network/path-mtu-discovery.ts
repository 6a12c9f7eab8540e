// Path MTU discovery: probes whether packets reach another machine over a link, and how large they may be.

import type { NetworkLinks } from './network-links.ts';
import { ROUTE_PROTOCOL } from './route-plan.ts';
import type { PathLink } from './route-plan.ts';
import type { PathProbes } from './path-probes.ts';

/** A link that reaches another machine without going through its peer. */
export type DirectLink = Exclude<PathLink, 'skein-mesh'>;

/** The encapsulation overhead of each link, assuming an IPv6 outer header. */
const OVERHEAD_BYTES: Readonly<Record<DirectLink, number>> = {
  'skein-wire': 80,
  'skein-lan': 70,
  plain: 0,
};
/** Tried if probes of the LAN's MTU are lost: a size that fits through tunnels, and the IPv6 minimum. */
const SMALLER_MTUS = [1_380, 1_280];
const SMALL_BYTES = 100;
const PROBE_TIMEOUT_MS = 1_000;
/**
 * Retries for the first probe: the two machines may not know of each other yet, and WireGuard repeats its handshake
 * only after five seconds.
 */
const HANDSHAKE_ATTEMPTS = 8;
const ATTEMPTS = 2;
const USUAL_MTU = 1_500;

export interface CandidatePath {
  readonly link: DirectLink;
  /** Tunnel addresses of this machine and the other. */
  readonly from: string;
  readonly to: string;
  /** The `ip route` arguments for the path, from `routeArguments`. */
  readonly words: string;
  /** The underlay address of the other machine. */
  readonly host: string;
}

/** The MTU of this path; undefined if no probe gets through. Pods keep using their current path meanwhile. */
export async function discoverPathMtu(
  links: NetworkLinks,
  probes: PathProbes,
  { link, from, to, words, host }: CandidatePath,
  signal: AbortSignal,
): Promise<number | undefined> {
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
    if (!(await passes(SMALL_BYTES, HANDSHAKE_ATTEMPTS))) return undefined;
    const most = (await lanMtu(links, host)) - OVERHEAD_BYTES[link];
    for (const mtu of [most, ...SMALLER_MTUS.filter((smaller) => smaller < most)]) {
      if (await passes(mtu, ATTEMPTS)) return mtu;
    }
    return undefined;
  } finally {
    await links.run([`ip route del ${alone}`]);
  }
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

/** The MTU of the interface through which packets to this address leave the machine. */
async function lanMtu(links: NetworkLinks, host: string): Promise<number> {
  const link = `ip route get ${host} | sed -n 's/.* dev \\([^ ]*\\).*/\\1/p'`;
  const output = await links.ask(`ip link show dev "$(${link})"`);
  return Number((output.ok ? / mtu (\d+)/.exec(output.value)?.[1] : undefined) ?? USUAL_MTU);
}
