// A member that was found by asking at an address, as a peer does after a move.

import type { PeerId } from '../transport.ts';

export interface FoundMember {
  readonly peer: PeerId;
  readonly address: string;
  /** When its process began, by its own clock; undefined for older peers. */
  readonly startedMs?: number | undefined;
}

/** Asks at that address now. Rejects while nothing answers. */
export type FindMember = () => Promise<FoundMember>;
