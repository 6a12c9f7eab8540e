// Rumour mongering: peers whose facts just changed are named at the start of a few exchanges and then dropped. Pure.

import type { PeerId } from '../transport.ts';

/** The most changed peers that the opening message of one exchange lists. */
const RUMORS_PER_MESSAGE = 64;

/** After this many mentions, all but about one in 400 peers know of a change; comparing hashes finds the rest. */
export const RUMOR_MENTIONS = 6;

export interface Rumors {
  /** Schedules the peer's change to be mentioned in `tellings` more exchanges. */
  readonly add: (peer: PeerId, tellings?: number) => void;
  /** The peers to name now, the least mentioned first; each is counted as mentioned once more. */
  readonly take: () => readonly PeerId[];
  readonly isEmpty: () => boolean;
}

export function createRumors(): Rumors {
  // Bounded by the number of members: one entry per peer.
  const left = new Map<PeerId, number>();
  return {
    add: (peer, tellings = RUMOR_MENTIONS) => {
      left.set(peer, Math.max(tellings, left.get(peer) ?? 0));
    },
    take: () => {
      const chosen = [...left]
        .sort(([, a], [, b]) => b - a)
        .slice(0, RUMORS_PER_MESSAGE)
        .map(([peer]) => peer);
      for (const peer of chosen) {
        const tellings = left.get(peer)! - 1;
        if (tellings > 0) left.set(peer, tellings);
        else left.delete(peer);
      }
      return chosen;
    },
    isEmpty: () => left.size === 0,
  };
}
