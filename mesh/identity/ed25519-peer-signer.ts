// Signs with the key from which a peer's id is derived, so anybody who knows the id can check the signature.

import { signerOf, verifierOf, type Verifier } from './ed25519-signer.ts';
import type { Identity } from './identity.ts';
import { publicKeyOf } from '../libp2p/peer-ids.ts';
import type { PeerSigner } from './peer-signer.ts';
import type { PeerId } from '../transport.ts';

/** The size of the LRU cache of parsed keys. Parsing a key costs as much as checking a signature. */
const KEYS_LIMIT = 2_048;

export function createPeerSigner(identity: Identity): PeerSigner {
  const keys = new Map<PeerId, Verifier>();

  const verifierFor = (peer: PeerId): Verifier | undefined => {
    const known = keys.get(peer);
    const key = known === undefined ? publicKeyOf(peer) : undefined;
    const verifier = known ?? (key === undefined ? undefined : verifierOf(key));
    if (verifier === undefined) return undefined;
    // Deleted and added again, so that the map stays in order of use.
    keys.delete(peer);
    keys.set(peer, verifier);
    for (const oldest of keys.keys()) {
      if (keys.size <= KEYS_LIMIT) break;
      keys.delete(oldest);
    }
    return verifier;
  };

  return {
    sign: signerOf(identity.signing.seed),
    verify: (peer, bytes, signature) => verifierFor(peer)?.(bytes, signature) ?? false,
  };
}
