// Tracks the path by which each machine is reached, and when to search for a better one. Pure.
//
//   mesh --search: an MTU-sized probe came back--> direct --test: no probe came back--> mesh
//
// The mesh path works as long as the peers at both ends do, so a search does not interrupt traffic.

import type { PeerId } from '../../../../mesh/index.ts';
import { POD_MTU } from './overlay-links.ts';
import { areOnLan } from './remote-machines.ts';
import type { KnownMachine } from './remote-machines.ts';
import type { PodPath } from './route-plan.ts';
import type { DirectLink } from './path-mtu-discovery.ts';

/** The delay before the next search after all candidates have failed. It doubles each time. */
const SEARCH_RETRY_MS = 15_000;
const SEARCH_RETRY_LIMIT_MS = 600_000;
const SEARCHES_LIMIT = 8;

const MESH_PATH: PodPath = { link: 'skein-mesh', mtu: POD_MTU };

export interface Candidate {
  readonly link: DirectLink;
  /** A possible underlay address of the machine. */
  readonly host: string;
}

/** The kinds of pod network path that this machine supports. */
export interface OwnAbilities {
  /** This machine's LAN address, if frames may be sent unencrypted. */
  readonly lanAddress: string | undefined;
  readonly hasWire: boolean;
}

export interface KnownPaths {
  /**
   * Replaces the list of known machines. If a machine's advertised details have changed, a path to it is searched
   * again.
   */
  readonly take: (machines: readonly KnownMachine[], nowMs: number) => void;
  readonly to: (peer: PeerId) => PodPath;
  /** The initial WireGuard endpoint of a machine. */
  readonly wireGuardHost: (peer: PeerId) => string | undefined;
  /** The searches that are due. Each counts as running until `found` is called. */
  readonly searches: (
    nowMs: number,
  ) => readonly { readonly machine: KnownMachine; readonly candidate: Candidate }[];
  /** Reports the result of a search. `path` is undefined if no probe got through. */
  readonly found: (peer: PeerId, path: PodPath | undefined, nowMs: number) => void;
  /** Milliseconds until a search may start; undefined if none is planned, or a running one must end first. */
  readonly dueInMs: (nowMs: number) => number | undefined;
}

interface Known {
  readonly machine: KnownMachine;
  readonly said: string;
  readonly candidates: readonly Candidate[];
  path: PodPath;
  wireGuardHost: string | undefined;
  isBusy: boolean;
  searches: number;
  atMs: number;
}

/**
 * `earlier` are the paths of this peer's previous run, by pod range. They are used for machines whose peers are down,
 * and so can neither carry frames nor answer probes.
 */
export function createKnownPaths(
  own: OwnAbilities,
  earlier: ReadonlyMap<string, PodPath> = new Map(),
): KnownPaths {
  const known = new Map<PeerId, Known>();

  const isDue = ({ machine, candidates, path, isBusy }: Known): boolean =>
    machine.isAlive && !isBusy && candidates.length > 0 && path.link === 'skein-mesh';

  const busy = (): number => [...known.values()].filter(({ isBusy }) => isBusy).length;

  return {
    take: (machines, nowMs) => {
      const before = new Map(known);
      known.clear();
      for (const machine of machines) {
        const { peer, key, address, hosts, ranges } = machine;
        const fingerprint = JSON.stringify([key, address, hosts, ranges]);
        const old = before.get(peer);
        if (old?.said === fingerprint) {
          // A machine that comes back may now be reachable by another path.
          const isBack = machine.isAlive && !old.machine.isAlive;
          known.set(peer, { ...old, machine, ...(isBack && { atMs: nowMs }) });
          continue;
        }
        const candidates = candidatesFor(machine, own);
        const isNew = old === undefined && !machine.isAlive;
        const previous = isNew ? earlier.get(ranges[0] ?? '') : undefined;
        // The kernel already has the working WireGuard endpoint.
        const wireGuardHost =
          previous === undefined
            ? candidates.find(({ link }) => link === 'skein-wire')?.host
            : undefined;
        const fresh = { path: previous ?? MESH_PATH, isBusy: false, searches: 0, atMs: nowMs };
        known.set(peer, {
          machine,
          said: fingerprint,
          candidates,
          wireGuardHost,
          ...fresh,
        });
      }
    },
    to: (peer) => known.get(peer)?.path ?? MESH_PATH,
    wireGuardHost: (peer) => known.get(peer)?.wireGuardHost,
    searches: (nowMs) => {
      const due = [...known.values()].filter((one) => isDue(one) && one.atMs <= nowMs);
      return due.slice(0, Math.max(0, SEARCHES_LIMIT - busy())).map((one) => {
        const candidate = one.candidates[one.searches % one.candidates.length]!;
        one.isBusy = true;
        if (candidate.link === 'skein-wire') one.wireGuardHost = candidate.host;
        return { machine: one.machine, candidate };
      });
    },
    found: (peer, path, nowMs) => {
      const one = known.get(peer);
      if (one === undefined) return;
      one.isBusy = false;
      one.path = path ?? MESH_PATH;
      if (path !== undefined) {
        one.searches = 0;
        return;
      }
      one.searches++;
      const rounds = Math.floor(one.searches / one.candidates.length);
      const isRoundOver = one.searches % one.candidates.length === 0;
      const pauseMs = Math.min(SEARCH_RETRY_MS * 2 ** (rounds - 1), SEARCH_RETRY_LIMIT_MS);
      one.atMs = isRoundOver ? nowMs + pauseMs : nowMs;
    },
    dueInMs: (nowMs) => {
      // The end of a search is reported, and the next one starts then.
      if (busy() >= SEARCHES_LIMIT) return undefined;
      const due = [...known.values()].filter(isDue).map(({ atMs }) => Math.max(0, atMs - nowMs));
      return due.length === 0 ? undefined : Math.min(...due);
    },
  };
}

/** The candidate paths to a machine, in the order in which they are tried. */
function candidatesFor(
  { key, address = '', hosts, ranges }: KnownMachine,
  { lanAddress, hasWire }: OwnAbilities,
): readonly Candidate[] {
  const isOnLan = lanAddress !== undefined && areOnLan(lanAddress, address);
  // A route cannot have a next hop of the other IP family.
  const isAlike = ranges.every((range) => range.includes(':') === address.includes(':'));
  return [
    ...(isOnLan && isAlike ? [{ link: 'plain', host: address } as const] : []),
    ...(isOnLan ? [{ link: 'skein-lan', host: address } as const] : []),
    ...(hasWire && key !== undefined
      ? hosts.map((host) => ({ link: 'skein-wire', host }) as const)
      : []),
  ];
}
