// The port that signs what a peer says of itself, so that others can forward it but not change it.

import type { PeerId } from '../transport.ts';

export interface PeerSigner {
  /** Signs with this peer's key. */
  readonly sign: (bytes: Uint8Array) => Uint8Array;
  /** Whether `peer` signed these bytes. Also false for a malformed id or signature. */
  readonly verify: (peer: PeerId, bytes: Uint8Array, signature: Uint8Array) => boolean;
}
