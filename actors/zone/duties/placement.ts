// Decides which live peer should hold a duty, by rendezvous hashing, so that a death moves only the dead peer's duties.

import type { Store } from '../../../consensus/index.ts';
import type { Mesh } from '../../../mesh/index.ts';
import { hash32 } from '../../kinds/values/stable-hash.ts';

/** MurmurHash3's finalizer. FNV alone mixes the last characters too weakly to rank peers. */
function avalanche(hash: number): number {
  let mixed = hash;
  mixed = Math.imul(mixed ^ (mixed >>> 16), 0x85ebca6b);
  mixed = Math.imul(mixed ^ (mixed >>> 13), 0xc2b2ae35);
  return (mixed ^ (mixed >>> 16)) >>> 0;
}

/** The peers in order of preference for `duty`; the same order on every peer that knows the same peers. */
export function rendezvousOrder(duty: string, peers: readonly string[]): readonly string[] {
  return peers
    .map((peer) => ({ peer, weight: avalanche(hash32(`${duty}\n${peer}`)) }))
    .sort((a, b) => b.weight - a.weight || (a.peer < b.peer ? -1 : 1))
    .map(({ peer }) => peer);
}

export interface PlacementDependencies {
  readonly store: Pick<Store, 'status' | 'view'>;
  readonly mesh: Pick<Mesh, 'self' | 'members'>;
}

/**
 * The peers that may hold duties: the live Raft replicas that are not witnesses. This peer always counts, even before
 * its own state has been gossiped.
 */
export function dutyCandidates({ store, mesh }: PlacementDependencies): readonly string[] {
  const { voters, learners, witnesses } = store.status();
  const others = new Set([...voters, ...learners]);
  for (const peer of [mesh.self, ...witnesses]) others.delete(peer);
  const alive = mesh.members().filter(({ peer, status }) => status === 'alive' && others.has(peer));
  return [mesh.self, ...alive.map(({ peer }) => peer)];
}

/** The rendezvous order, but with the leader last, because it has the most other work. */
export function leaderLastOrder(
  duty: string,
  peers: readonly string[],
  leader: string | undefined,
): readonly string[] {
  const order = rendezvousOrder(duty, peers);
  return [...order.filter((peer) => peer !== leader), ...order.filter((peer) => peer === leader)];
}

export interface DutySpread {
  readonly self: string;
  readonly leader: string;
  readonly candidates: readonly string[];
  /** The holder of each duty that is held. */
  readonly holders: ReadonlyMap<string, string | undefined>;
}

export interface Handover {
  readonly duty: string;
  /** The peer that takes the duty once it is free. */
  readonly to: string;
}

/** A duty that this peer should give up: because it leads, or holds at least two more than the duty's next holder. */
export function nextHandover(
  { self, leader, candidates, holders }: DutySpread,
  mayMove: (duty: string, to: string) => boolean,
): Handover | undefined {
  const heldBy = (peer: string): readonly string[] =>
    [...holders.keys()].filter((duty) => holders.get(duty) === peer);
  const own = heldBy(self);
  for (const duty of own) {
    const to = leaderLastOrder(duty, candidates, leader)[0]!;
    const isBetter = to !== self && (self === leader || heldBy(to).length + 2 <= own.length);
    if (isBetter && mayMove(duty, to)) return { duty, to };
  }
  return undefined;
}
