// A request to federate a zone with this one, validated where it arrives and again by the peer it is forwarded to.

import { z } from 'zod';

const bytes = (maxLength: number) =>
  z.instanceof(Uint8Array).refine((value) => value.length <= maxLength, `over ${maxLength} bytes`);

export interface FederationJoinRequest {
  readonly tokenId: string;
  /** A signature by the token's key, see `join-proof.ts`. */
  readonly proof: Uint8Array;
  /** Both sides built it from their handshake. */
  readonly transcript: Uint8Array;
  /** The name that the zone wants to have among the others. */
  readonly name: string;
  /** Its keys and addresses, as JSON. */
  readonly entry: string;
}

/** The response to a zone that is accepted. */
export interface FederationGrant {
  /** The charter that names it, as JSON. */
  readonly charter: string;
}

export const federationRequest = z.object({
  tokenId: z.string().max(64),
  proof: bytes(64),
  transcript: bytes(1024),
  name: z.string().max(63),
  entry: z.string().max(16_384),
}) satisfies z.ZodType<FederationJoinRequest>;
