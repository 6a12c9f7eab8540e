// A set of peers from which a few can be drawn at random without a pass over all. Pure.

import type { Random } from '../runtime/index.ts';
import type { PeerId } from './transport.ts';

export interface PeerSet {
  readonly add: (peer: PeerId) => void;
  readonly remove: (peer: PeerId) => void;
  readonly has: (peer: PeerId) => boolean;
  readonly size: () => number;
  /** Valid until the next change; the order has no meaning. */
  readonly all: () => readonly PeerId[];
  /** At most `count` different peers, chosen at random. */
  readonly sample: (random: Random, count: number) => readonly PeerId[];
}

export function createPeerSet(): PeerSet {
  const peers: PeerId[] = [];
  const indexes = new Map<PeerId, number>();

  const put = (peer: PeerId, index: number): void => {
    peers[index] = peer;
    indexes.set(peer, index);
  };

  return {
    add: (peer) => {
      if (!indexes.has(peer)) put(peer, peers.length);
    },
    remove: (peer) => {
      const index = indexes.get(peer);
      if (index === undefined) return;
      indexes.delete(peer);
      const last = peers.pop()!;
      if (last !== peer) put(last, index);
    },
    has: (peer) => indexes.has(peer),
    size: () => peers.length,
    all: () => peers,
    sample: (random, count) => {
      // A partial Fisher-Yates shuffle, done in place since the set's order has no meaning.
      const drawn = Math.min(count, peers.length);
      for (let i = 0; i < drawn; i++) {
        const other = i + random.integer(peers.length - i);
        const one = peers[i]!;
        const two = peers[other]!;
        put(two, i);
        put(one, other);
      }
      return peers.slice(0, drawn);
    },
  };
}
