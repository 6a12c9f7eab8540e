// Join tokens as key pairs: the joiner signs with the secret; the Raft log stores only the public key, which cannot be
// used to join.

import { sha256, signEd25519, signingKeyFrom, verifyEd25519 } from './ed25519-signer.ts';
import type { SigningKey } from './ed25519-signer.ts';
import { joinProofBytes, federationProofBytes } from './join-transcript.ts';
import type { SignedJoinFields, SignedFederationFields } from './join-transcript.ts';
import type { JoinRequest } from './membership-authority.ts';
import type { FederationJoinRequest } from './federation-request.ts';

/** Domain separation: distinguishes the token's key from all other keys that are derived from a secret. */
const DOMAIN = Buffer.from('skein join token 1\0', 'utf8');

/** Derives the key pair from a token's secret. It is as hard to guess as the secret: 16 random bytes. */
export const tokenKey = (secret: Uint8Array): SigningKey =>
  signingKeyFrom(sha256(Buffer.concat([DOMAIN, secret])));

/** Signs `joinProofBytes` with the token's key (Ed25519). */
export const proveJoin = (
  secret: Uint8Array,
  transcript: Uint8Array,
  fields: SignedJoinFields,
): Uint8Array => signEd25519(tokenKey(secret).seed, joinProofBytes(transcript, fields));

/** Signs the request of a zone that asks to federate, with the token's key. */
export const proveFederation = (
  secret: Uint8Array,
  transcript: Uint8Array,
  fields: SignedFederationFields,
): Uint8Array => signEd25519(tokenKey(secret).seed, federationProofBytes(transcript, fields));

export const isFederationProven = (
  publicKey: Uint8Array,
  request: FederationJoinRequest,
): boolean =>
  verifyEd25519(publicKey, federationProofBytes(request.transcript, request), request.proof);

/** Checks that the joiner holds the token of this public key, and signed exactly this request in this handshake. */
export const isJoinProven = (publicKey: Uint8Array, request: JoinRequest): boolean =>
  verifyEd25519(publicKey, joinProofBytes(request.transcript, request), request.proof);
