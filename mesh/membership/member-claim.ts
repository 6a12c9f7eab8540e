// Membership claims about a peer's state, as sent between peers. A peer signs the claims that it makes about itself.
//
// Only the peer itself can claim `alive` and `left`. Others can claim `suspect` and `dead`, but only for an incarnation
// that the peer signed, so such a claim carries the signature of its `alive`.

import type { MemberStatus } from '../mesh.ts';
import type { PeerSigner } from '../identity/peer-signer.ts';
import type { PeerId } from '../transport.ts';

/** Domain separation: distinguishes signatures of membership claims from all other signatures by the same key. */
const DOMAIN = 'skein member claim 1\n';

/** Incarnations start at the wall clock's milliseconds, so a claim with a higher incarnation than this is refused. */
const INCARNATION_LIMIT = 2 ** 48;

export interface MemberUpdate {
  readonly peer: PeerId;
  readonly status: MemberStatus;
  readonly incarnation: number;
  readonly addresses: readonly string[];
  /** The subject's signature over this incarnation and these addresses, either as alive or as having left. */
  readonly signature: Uint8Array;
  /** The observer that suspects the peer or declared it dead. Distinct observers shorten a suspicion. */
  readonly by?: PeerId | undefined;
}

/** The part of a claim that only the peer itself may state. */
export interface OwnClaim {
  readonly status: 'alive' | 'left';
  readonly incarnation: number;
  readonly addresses: readonly string[];
}

export function signClaim(signer: PeerSigner, peer: PeerId, claim: OwnClaim): Uint8Array {
  return signer.sign(claimBytes(peer, claim));
}

/** Checks the subject's signature on which this claim rests. */
export function isSignedClaim(signer: PeerSigner, update: MemberUpdate): boolean {
  const { peer, incarnation, addresses, signature } = update;
  if (incarnation > INCARNATION_LIMIT) return false;
  const status = update.status === 'left' ? 'left' : 'alive';
  return signer.verify(peer, claimBytes(peer, { status, incarnation, addresses }), signature);
}

function claimBytes(peer: PeerId, { status, incarnation, addresses }: OwnClaim): Uint8Array {
  return Buffer.from(DOMAIN + JSON.stringify([status, peer, incarnation, addresses]));
}

/** The approximate size of a claim in a message, in bytes. */
export function sizeOfClaim({ peer, addresses, signature, by }: MemberUpdate): number {
  const texts = addresses.reduce((sum, address) => sum + address.length + 2, 0);
  return peer.length + texts + signature.length + (by?.length ?? 0) + 24;
}
