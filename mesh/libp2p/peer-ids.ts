// Peer ids of libp2p: the text form of an Ed25519 public key.

import { privateKeyFromRaw, publicKeyFromRaw } from '@libp2p/crypto/keys';
import type { PrivateKey } from '@libp2p/interface';
import { peerIdFromPublicKey, peerIdFromString } from '@libp2p/peer-id';
import type { SigningKey } from '../identity/ed25519-signer.ts';
import type { PeerId } from '../transport.ts';

/** The id of the peer with this raw Ed25519 key. */
export function peerIdOf(publicKey: Uint8Array): PeerId {
  return peerIdFromPublicKey(publicKeyFromRaw(publicKey)).toString();
}

/** The raw Ed25519 key in an id; undefined for an invalid id. */
export function publicKeyOf(peer: PeerId): Uint8Array | undefined {
  try {
    const id = peerIdFromString(peer);
    return id.type === 'Ed25519' ? id.publicKey.raw : undefined;
  } catch {
    // Not a valid id, so nobody has its key.
    return undefined;
  }
}

/** Converts a signing key to libp2p's format. */
export function libp2pKey(key: SigningKey): PrivateKey {
  return privateKeyFromRaw(Buffer.concat([key.seed, key.publicKey]));
}
