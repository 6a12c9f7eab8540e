// A peer's identity: its keys, and the id that follows from them.

import type { SigningKey } from './ed25519-signer.ts';
import type { SealingKey } from './sealed-box.ts';
import type { PeerId } from '../transport.ts';

export interface Identity {
  readonly peer: PeerId;
  /** The Ed25519 key that proves the id in every handshake. */
  readonly signing: SigningKey;
  /** The X25519 key to which others encrypt secrets for this peer. */
  readonly sealing: SealingKey;
}
