// The messages of the join protocol, checked by both sides.
//
//   joiner                                   acceptor
//     | ---- nonce ---------------------------> |
//     | <--- nonce, authority keys, own cert -- |   joiner: the keys' hash is the token's, the cert is theirs
//     | ---- token id, proof, name, ... ------> |   the proof is a signature over join-transcript.ts, by the token's key
//     | <--- grant, or why not ---------------- |

import { z } from 'zod';
import { bytes, joinRequest } from '../identity/join-request.ts';
import { federationRequest } from '../identity/federation-request.ts';
import { JOIN_NONCE_BYTES } from '../identity/join-transcript.ts';

const nonce = z
  .instanceof(Uint8Array)
  .refine((value) => value.length === JOIN_NONCE_BYTES, `not ${JOIN_NONCE_BYTES} bytes`);

const refused = z.object({ code: z.string().max(64), message: z.string().max(1024) });

export const joinHello = z.object({ v: z.literal(1), nonce });

export const joinChallenge = z.union([
  z.object({
    v: z.literal(1),
    nonce,
    authority: z.object({ membershipKey: bytes(64), apiKey: bytes(2048) }),
    certificate: bytes(4096),
    /**
     * When the acceptor's process started, which distinguishes it from other processes with the same key. Older peers
     * omit this.
     */
    startedMs: z.number().optional(),
  }),
  z.object({ refused }),
]);

/** The acceptor knows the joiner's id and the transcript itself, so they are not sent. */
export const joinProof = joinRequest.omit({ peer: true, transcript: true });

/** Sent instead of the join proof by a zone that asks to federate. */
export const federationProof = federationRequest
  .pick({ tokenId: true, proof: true })
  .extend({ tie: federationRequest.pick({ name: true, entry: true }) });

export const federationVerdict = z.union([
  z.object({ tied: z.object({ charter: z.string() }) }),
  z.object({ refused }),
]);

export const joinVerdict = z.union([
  z.object({
    granted: z.object({
      cluster: z.string(),
      zone: z.string(),
      membership: z.instanceof(Uint8Array),
      servingCertificate: z.string(),
      apiAuthority: z.string(),
      peers: z.array(z.object({ peer: z.string(), addresses: z.array(z.string()) })),
    }),
  }),
  z.object({ refused }),
]);
