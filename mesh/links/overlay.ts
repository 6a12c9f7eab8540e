// The overlay: which members keep links to and monitor each other. Every peer computes the same overlay.
//
//   ring 0:  ... c - a - f - self - b - e ...     each ring holds all members, in an order of its own;
//   ring 1:  ... f - e - self - c - a - b ...     a peer is watched by the one before it on each ring,
//   ...                                           and watches the one after it
//
// The rings of Rapid (Suresh et al., 2018, section 4.1). A union of random rings is an expander: news crosses it in a
// logarithmic number of steps, and a peer's observers are spread over the whole cluster. When a peer comes or goes,
// only its neighbours' links change. Suspects keep their places, so a suspicion changes no link. Pure.

import { hash53 } from '../hash53.ts';
import type { PeerId } from '../transport.ts';

/** The number of rings, and so of observers per peer. Rapid's papers use ten; eight are enough for a thousand peers. */
export const RINGS = 8;

/** Up to this cluster size, every member keeps a link to every other member and probes all members in turn. */
export const FULL_MESH_LIMIT = 48;

export interface Overlay {
  readonly add: (peer: PeerId) => void;
  readonly remove: (peer: PeerId) => void;
  readonly has: (peer: PeerId) => boolean;
  /** The number of members, with this peer. */
  readonly size: () => number;
  /** The peers to which this peer keeps a link. Returns the same object until a member joins or leaves. */
  readonly neighbours: () => ReadonlySet<PeerId>;
  /** The peers that this peer probes. */
  readonly subjects: () => readonly PeerId[];
  /** The peers that check first when `peer` is suspected: at most RINGS, in the same order everywhere. */
  readonly observersOf: (peer: PeerId) => readonly PeerId[];
  /** Whether `by` observes `peer` or is its neighbour, so that its reports about `peer` count. */
  readonly areNear: (peer: PeerId, by: PeerId) => boolean;
}

interface RingEntry {
  readonly peer: PeerId;
  readonly position: number;
}

export function createOverlay(self: PeerId): Overlay {
  const rings: RingEntry[][] = Array.from({ length: RINGS }, () => []);
  const members = new Set<PeerId>();
  let neighbours: ReadonlySet<PeerId> | undefined;
  let subjects: readonly PeerId[] | undefined;

  const isFull = (): boolean => members.size <= FULL_MESH_LIMIT;

  const change = (peer: PeerId, isHere: boolean): void => {
    if (members.has(peer) === isHere) return;
    if (isHere) members.add(peer);
    else members.delete(peer);
    const hash = hash53(peer);
    rings.forEach((ring, number) => {
      const point = { peer, position: positionOn(number, hash) };
      const at = ringIndexOf(ring, point);
      if (isHere) ring.splice(at, 0, point);
      else ring.splice(at, 1);
    });
    neighbours = undefined;
    subjects = undefined;
  };

  /**
   * The member `steps` positions after `peer` on each ring. For a non-member, the position that it would have is used.
   */
  const around = (peer: PeerId, steps: 1 | -1): PeerId[] => {
    const hash = hash53(peer);
    return rings.flatMap((ring, number) => {
      const at = ringIndexOf(ring, { peer, position: positionOn(number, hash) });
      const isThere = ring[at]?.peer === peer;
      const next = steps === 1 && !isThere ? at : at + steps;
      const found = ring.at(next % ring.length)?.peer;
      return found === undefined || found === peer ? [] : [found];
    });
  };

  /**
   * In a small cluster several rings give the same observer. Then earlier members on the rings are added, so that
   * there are enough.
   */
  const distinctBefore = (peer: PeerId): readonly PeerId[] => {
    const hash = hash53(peer);
    const found = new Set<PeerId>();
    rings.forEach((ring, number) => {
      const at = ringIndexOf(ring, { peer, position: positionOn(number, hash) });
      for (let back = 1; back <= ring.length; back++) {
        const before = ring[(at + ring.length - back) % ring.length]!.peer;
        if (before === peer || found.has(before)) continue;
        found.add(before);
        return;
      }
    });
    return [...found];
  };

  const others = (): PeerId[] => [...members].filter((peer) => peer !== self);

  change(self, true);
  return {
    add: (peer) => change(peer, true),
    remove: (peer) => change(peer, false),
    has: (peer) => members.has(peer),
    size: () => members.size,
    neighbours: () => {
      neighbours ??= new Set(isFull() ? others() : [...around(self, -1), ...around(self, 1)]);
      return neighbours;
    },
    subjects: () => {
      subjects ??= isFull() ? others() : [...new Set(around(self, 1))];
      return subjects;
    },
    observersOf: (peer) => (isFull() ? distinctBefore(peer) : [...new Set(around(peer, -1))]),
    areNear: (peer, by) =>
      isFull() ? members.has(by) : around(peer, -1).includes(by) || around(peer, 1).includes(by),
  };
}

/** Mixes the ring's number into a peer's hash, with MurmurHash3's finalizer. Ties are broken by peer id. */
function positionOn(ring: number, hash: number): number {
  const high = Math.floor(hash / 2 ** 32);
  let mixed = hash ^ Math.imul(high ^ Math.imul(ring + 1, 0x9e3779b1), 0x85ebca6b);
  mixed = Math.imul(mixed ^ (mixed >>> 16), 0x85ebca6b);
  mixed = Math.imul(mixed ^ (mixed >>> 13), 0xc2b2ae35);
  return (mixed ^ (mixed >>> 16)) >>> 0;
}

/** The index of an entry in its ring, or the index at which it would be inserted. */
function ringIndexOf(ring: readonly RingEntry[], { peer, position }: RingEntry): number {
  let low = 0;
  let high = ring.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    const there = ring[middle]!;
    const isBefore =
      there.position < position || (there.position === position && there.peer < peer);
    if (isBefore) low = middle + 1;
    else high = middle;
  }
  return low;
}
