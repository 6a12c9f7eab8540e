// Tracks the path by which each machine is reached, and when to search for a better one. Pure.
//
//   mesh --search: an MTU-sized probe came back--> direct --test: no probe came back--> mesh
//
// The mesh path works as long as the peers at both ends do, so a search does not interrupt traffic.

import type { PeerId } from '../../../../mesh/index.ts';
import { POD_MTU } from './overlay-links.ts';
import { areOnLan, type KnownMachine } from './remote-machines.ts';
import type { PodPath } from './route-plan.ts';
import type { DirectLink } from './path-mtu-discovery.ts';

/** The delay before the next search after all candidates have failed. It doubles each time. */
const SEARCH_RETRY_MS = 15_000;
const SEARCH_RETRY_LIMIT_MS = 600_000;
const SEARCHES_LIMIT = 8;
/** One round of searches also fails if the other peer is restarting. */
const UNWIRED_AFTER_ROUNDS = 2;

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
  /** Adds or updates a machine. If its advertised details have changed, a path to it is searched again. */
  readonly take: (machine: KnownMachine, nowMs: number) => void;
  readonly forget: (peer: PeerId) => void;
  readonly to: (peer: PeerId) => PodPath;
  /**
   * Whether WireGuard is the path to a machine, or was until recently. It stays true while pods briefly fall back to
   * the mesh, because volume replicas cannot use that.
   */
  readonly isWired: (peer: PeerId) => boolean;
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
  machine: KnownMachine;
  readonly said: string;
  readonly candidates: readonly Candidate[];
  path: PodPath;
  isWired: boolean;
  wireGuardHost: string | undefined;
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
  /** The live machines that are reached over the mesh, and to which no search is running. */
  const waiting = new Map<PeerId, Known>();
  const searching = new Set<PeerId>();

  const classify = (one: Known): void => {
    const { machine, candidates, path } = one;
    const needsPath = machine.isAlive && candidates.length > 0 && path.link === 'skein-mesh';
    if (needsPath && !searching.has(machine.peer)) waiting.set(machine.peer, one);
    else waiting.delete(machine.peer);
  };

  return {
    take: (machine, nowMs) => {
      const { peer, key, address, hosts, ranges } = machine;
      const said = JSON.stringify([key, address, hosts, ranges]);
      const old = known.get(peer);
      if (old?.said === said) {
        // A machine that comes back may now be reachable by another path.
        if (machine.isAlive && !old.machine.isAlive) {
          old.atMs = nowMs;
          old.searches = 0;
        }
        old.machine = machine;
        return classify(old);
      }
      const candidates = candidatesFor(machine, own);
      const isNew = old === undefined && !machine.isAlive;
      const previous = isNew ? earlier.get(ranges[0] ?? '') : undefined;
      // The kernel already has the working WireGuard endpoint.
      const wireGuardHost =
        previous === undefined
          ? candidates.find(({ link }) => link === 'skein-wire')?.host
          : undefined;
      const path = previous ?? MESH_PATH;
      const wasWired = old?.isWired ?? earlier.get(ranges[0] ?? '')?.link === 'skein-wire';
      const isWired = wasWired && candidates.some(({ link }) => link === 'skein-wire');
      const fresh = {
        machine,
        said,
        candidates,
        wireGuardHost,
        path,
        isWired,
        searches: 0,
        atMs: nowMs,
      };
      known.set(peer, fresh);
      searching.delete(peer);
      classify(fresh);
    },
    forget: (peer) => {
      for (const peers of [known, waiting, searching]) peers.delete(peer);
    },
    to: (peer) => known.get(peer)?.path ?? MESH_PATH,
    isWired: (peer) => known.get(peer)?.isWired === true,
    wireGuardHost: (peer) => known.get(peer)?.wireGuardHost,
    searches: (nowMs) => {
      const started = [];
      for (const [peer, one] of waiting) {
        if (searching.size >= SEARCHES_LIMIT) break;
        if (one.atMs > nowMs) continue;
        const candidate = one.candidates[one.searches % one.candidates.length]!;
        if (candidate.link === 'skein-wire') one.wireGuardHost = candidate.host;
        waiting.delete(peer);
        searching.add(peer);
        started.push({ machine: one.machine, candidate });
      }
      return started;
    },
    found: (peer, path, nowMs) => {
      const one = known.get(peer);
      if (one === undefined) return;
      searching.delete(peer);
      one.path = path ?? MESH_PATH;
      classify(one);
      if (path !== undefined) {
        one.searches = 0;
        one.isWired = path.link === 'skein-wire';
        return;
      }
      one.searches++;
      const rounds = Math.floor(one.searches / one.candidates.length);
      if (rounds >= UNWIRED_AFTER_ROUNDS) one.isWired = false;
      const isRoundOver = one.searches % one.candidates.length === 0;
      const pauseMs = Math.min(SEARCH_RETRY_MS * 2 ** (rounds - 1), SEARCH_RETRY_LIMIT_MS);
      one.atMs = isRoundOver ? nowMs + pauseMs : nowMs;
    },
    dueInMs: (nowMs) => {
      // The end of a search is reported, and the next one starts then.
      if (searching.size >= SEARCHES_LIMIT || waiting.size === 0) return undefined;
      let firstMs = Infinity;
      for (const { atMs } of waiting.values()) firstMs = Math.min(firstMs, atMs);
      return Math.max(0, firstMs - nowMs);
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
