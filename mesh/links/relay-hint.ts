// Relay addresses: a peer that cannot be dialled announces the peers through which it can be reached. Pure.
//
// In a large cluster most pairs of peers have no link, so a peer that wants to reach this one may not know a common
// neighbour. This peer therefore announces some of its neighbours as relays (`relay:PEER`), besides or instead of the
// addresses that it listens on.

import type { PeerId } from '../transport.ts';

const PREFIX = 'relay:';

/** How many relays one peer announces: one to use, and two in reserve. */
const HINTS_LIMIT = 3;

/**
 * A relay whose link was lost stays announced for this long. Most links return, and each announcement has to reach all
 * peers.
 */
const GRACE_MS = 30_000;

export const formatRelayHint = (relay: PeerId): string => `${PREFIX}${relay}`;

/** The relay in an address; undefined for an address that can be dialled. */
export const parseRelayHint = (address: string): PeerId | undefined =>
  address.startsWith(PREFIX) ? address.slice(PREFIX.length) : undefined;

export interface RelayHints {
  /** Chooses the relays to announce among the peers with a direct link. The choice changes as rarely as possible. */
  readonly choose: (linked: readonly PeerId[], nowMs: number) => readonly PeerId[];
}

export function createRelayHints(): RelayHints {
  const chosen = new Map<PeerId, number>();
  return {
    choose: (linked, nowMs) => {
      for (const peer of linked) if (chosen.has(peer)) chosen.set(peer, nowMs);
      for (const [peer, seenMs] of chosen) if (nowMs - seenMs > GRACE_MS) chosen.delete(peer);
      for (const peer of linked) if (chosen.size < HINTS_LIMIT) chosen.set(peer, nowMs);
      return [...chosen.keys()].sort();
    },
  };
}
