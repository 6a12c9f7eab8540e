// The join transcript: the bytes that a joiner signs to prove it has the token, bound to this handshake, acceptor and
// cluster. Pure.

import type { JoinRequest } from './membership-authority.ts';
import type { FederationJoinRequest } from './federation-request.ts';
import { lengthPrefixed } from './token.ts';
import type { PeerId } from '../transport.ts';

export const JOIN_PROTOCOL = '/skein/join/2';

/** Each side adds random bytes, so that a recorded proof is useless later. */
export const JOIN_NONCE_BYTES = 32;

/** Both sides build the transcript from the handshake; it is never sent. */
export function joinTranscript(fields: {
  readonly authorityHash: Uint8Array;
  readonly joiner: PeerId;
  readonly acceptor: PeerId;
  readonly joinerNonce: Uint8Array;
  readonly acceptorNonce: Uint8Array;
}): Uint8Array {
  return lengthPrefixed([
    Buffer.from(JOIN_PROTOCOL),
    fields.authorityHash,
    Buffer.from(fields.joiner),
    Buffer.from(fields.acceptor),
    fields.joinerNonce,
    fields.acceptorNonce,
  ]);
}

/** The fields of a join request that the proof protects from changes on the way. */
export type SignedJoinFields = Pick<
  JoinRequest,
  'name' | 'zone' | 'addresses' | 'servingRequest' | 'sealingKey'
>;

/**
 * The bytes that the proof signs: the transcript and the request. So the authority can verify that the forwarding peer
 * changed neither keys nor names.
 */
export function joinProofBytes(transcript: Uint8Array, request: SignedJoinFields): Uint8Array {
  const texts = [request.name, request.zone, request.servingRequest, ...request.addresses];
  return lengthPrefixed([
    transcript,
    request.sealingKey,
    ...texts.map((text) => Buffer.from(text)),
  ]);
}

export type SignedFederationFields = Pick<FederationJoinRequest, 'name' | 'entry'>;

/** The bytes that a zone's federation proof signs. A fixed tag distinguishes them from a peer's join proof. */
export const federationProofBytes = (
  transcript: Uint8Array,
  { name, entry }: SignedFederationFields,
): Uint8Array =>
  lengthPrefixed([transcript, ...['tie', name, entry].map((text) => Buffer.from(text))]);
