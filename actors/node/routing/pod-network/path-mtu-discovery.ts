// Finds out whether packets get to another machine by a link, and how large they may be.

import type { NetworkLinks } from './network-links.ts';
import { ROUTE_PROTOCOL } from './route-plan.ts';
import type { WayLink } from './route-plan.ts';
import type { WayProbes } from './path-probes.ts';

/** What leads to another machine without its peer. */
export type DirectLink = Exclude<WayLink, 'skein-mesh'>;

/** What a link adds to each packet, with the headers of IPv6 outside. */
const OVERHEAD_BYTES: Readonly<Record<DirectLink, number>> = {
  'skein-wire': 80,
  'skein-lan': 70,
  plain: 0,
};
/** Tried when the largest that the LAN takes is lost on the way: through tunnels, and what IPv6 promises. */
const SMALLER_MTUS = [1_380, 1_280];
const SMALL_BYTES = 100;
const ANSWER_MS = 1_000;
/** Both ends may still be told of each other, and WireGuard repeats its greeting after five seconds. */
const GREETINGS = 8;
const ATTEMPTS = 2;
const USUAL_MTU = 1_500;

export interface SearchedWay {
  readonly link: DirectLink;
  /** Tunnel addresses of this machine and the other. */
  readonly from: string;
  readonly to: string;
  /** As `wordsTo` gives it. */
  readonly words: string;
  /** Where the other machine is on the network below. */
  readonly host: string;
}

/** The MTU of this way; undefined when nothing passes. Pods use their present way meanwhile. */
export async function searchWay(
  links: NetworkLinks,
  probes: WayProbes,
  { link, from, to, words, host }: SearchedWay,
  signal: AbortSignal,
): Promise<number | undefined> {
  const alone = `${to} ${words} proto ${ROUTE_PROTOCOL}`;
  const led = await links.run([`ip route replace ${alone} src ${from}`]);
  if (!led.ok) return undefined;
  const passes = async (bytes: number, attempts: number): Promise<boolean> => {
    for (let attempt = 0; attempt < attempts && !signal.aborted; attempt++) {
      if (await probes.ask(to, bytes, ANSWER_MS)) return true;
    }
    return false;
  };
  try {
    if (!(await passes(SMALL_BYTES, GREETINGS))) return undefined;
    const most = (await lanMtu(links, host)) - OVERHEAD_BYTES[link];
    for (const mtu of [most, ...SMALLER_MTUS.filter((smaller) => smaller < most)]) {
      if (await passes(mtu, ATTEMPTS)) return mtu;
    }
    return undefined;
  } finally {
    await links.run([`ip route del ${alone}`]);
  }
}

/** Whether a full packet still passes. */
export async function isWayOpen(
  probes: WayProbes,
  to: string,
  mtu: number,
  answerMs = ANSWER_MS,
): Promise<boolean> {
  for (let attempt = 0; attempt < ATTEMPTS; attempt++) {
    if (await probes.ask(to, mtu, answerMs)) return true;
  }
  return false;
}

/** Of the link by which packets to this address leave the machine. */
async function lanMtu(links: NetworkLinks, host: string): Promise<number> {
  const link = `ip route get ${host} | sed -n 's/.* dev \\([^ ]*\\).*/\\1/p'`;
  const said = await links.ask(`ip link show dev "$(${link})"`);
  return Number((said.ok ? / mtu (\d+)/.exec(said.value)?.[1] : undefined) ?? USUAL_MTU);
}
