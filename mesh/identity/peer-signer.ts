// The interface for signing a peer's statements about itself, so that other peers can forward but not change them.

import type { PeerId } from '../transport.ts';

export interface PeerSigner {
  /** Signs with this peer's key. */
  readonly sign: (bytes: Uint8Array) => Uint8Array;
  /** Whether `peer` signed these bytes. Also false for a malformed id or signature. */
  readonly verify: (peer: PeerId, bytes: Uint8Array, signature: Uint8Array) => boolean;
}
