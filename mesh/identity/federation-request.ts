// A request to federate a remote zone with the local zone, validated on arrival and again by the peer it is forwarded
// to.

import { z } from 'zod';

const bytes = (maxLength: number) =>
  z.instanceof(Uint8Array).refine((value) => value.length <= maxLength, `over ${maxLength} bytes`);

export interface FederationJoinRequest {
  readonly tokenId: string;
  /** A signature by the token's key, see `join-proof.ts`. */
  readonly proof: Uint8Array;
  /** The handshake transcript, which both sides compute. */
  readonly transcript: Uint8Array;
  /** The name that the joining zone requests in the federation. */
  readonly name: string;
  /** The joining zone's keys and addresses, as JSON. */
  readonly entry: string;
}

/** The response to a zone that is accepted. */
export interface FederationGrant {
  /** The charter that includes the accepted zone, as JSON. */
  readonly charter: string;
}

export const federationRequest = z.object({
  tokenId: z.string().max(64),
  proof: bytes(64),
  transcript: bytes(1024),
  name: z.string().max(63),
  entry: z.string().max(16_384),
}) satisfies z.ZodType<FederationJoinRequest>;
