// A member that was found by asking at an address, as a peer does after a move.

import type { PeerId } from '../transport.ts';

export interface FoundMember {
  readonly peer: PeerId;
  readonly address: string;
  /** When the member's process started, by its own clock; undefined for older peers. */
  readonly startedMs?: number | undefined;
}

/** Looks up the member at the user-supplied address. Rejects if nothing responds. */
export type FindMember = () => Promise<FoundMember>;
