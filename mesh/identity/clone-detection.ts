// Detects two processes with one identity, as after a machine was cloned, from statements that both sign.
//
//   one clone                   a third peer                 the other
//       | --- began at 1 ----------> |                            |
//       |                            | <---------- began at 2 --- |
//       |                            | --- one began at 1 ------> |
//       | <-- one began at 2, ------ | <---------- began at 2, -- |
//       |     and knows of 1         |             knows of 1     |
//
// A previous run of this process is reported in the same way, but cannot know of this run. So a single statement is
// proof, and it cannot be forged without the key.

import { z } from 'zod';
import type { PeerId } from '../transport.ts';
import type { PeerSigner } from './peer-signer.ts';

const DOMAIN = 'skein life 1';

export const incarnationClaim = z.object({
  /** When the process started, plus a random fraction. */
  startedMs: z.number(),
  /** The start time of another run with the same identity that this process has learned of. */
  heardMs: z.number().optional(),
  signature: z.instanceof(Uint8Array).refine(({ length }) => length === 64, '64 bytes'),
});
export type IncarnationClaim = z.infer<typeof incarnationClaim>;

export interface CloneDetector {
  readonly word: () => IncarnationClaim;
  /**
   * Handles a statement that another process may have signed with this process's key. Returns whether this process's
   * own statement has changed.
   */
  readonly checkClaim: (claim: IncarnationClaim) => boolean;
}

export interface CloneDetectorOptions {
  readonly self: PeerId;
  readonly signer: PeerSigner;
  readonly startedMs: number;
  /** Called with the clone's start time, each time that the clone proves to be alive. */
  readonly twin: (startedMs: number) => void;
}

export function createCloneDetector({
  self,
  signer,
  startedMs,
  twin,
}: CloneDetectorOptions): CloneDetector {
  let receivedMs: number | undefined;
  /** Signed when first needed. */
  let own: IncarnationClaim | undefined;
  const signed = (): IncarnationClaim => ({
    startedMs,
    ...(receivedMs !== undefined && { heardMs: receivedMs }),
    signature: Buffer.from(signer.sign(signedBytes(self, startedMs, receivedMs))),
  });

  return {
    word: () => (own ??= signed()),
    checkClaim: (claim) => {
      if (claim.startedMs === startedMs) return false;
      const bytes = signedBytes(self, claim.startedMs, claim.heardMs);
      if (!signer.verify(self, bytes, claim.signature)) return false;
      if (claim.heardMs === startedMs) twin(claim.startedMs);
      if (claim.startedMs === receivedMs) return false;
      receivedMs = claim.startedMs;
      own = undefined;
      return true;
    },
  };
}

const signedBytes = (peer: PeerId, startedMs: number, receivedMs: number | undefined): Uint8Array =>
  Buffer.from(JSON.stringify([DOMAIN, peer, startedMs, receivedMs ?? null]));
