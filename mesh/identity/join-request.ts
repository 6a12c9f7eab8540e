// A request to join the cluster, checked where it arrives and again by the peer it is forwarded to.

import { z } from 'zod';
import type { JoinRequest } from './membership-authority.ts';

export const bytes = (maxLength: number) =>
  z.instanceof(Uint8Array).refine((value) => value.length <= maxLength, `over ${maxLength} bytes`);

export const joinRequest = z.object({
  peer: z.string().max(128),
  tokenId: z.string().max(64),
  proof: bytes(64),
  transcript: bytes(1024),
  name: z.string().max(253),
  zone: z.string().max(63),
  addresses: z.array(z.string().max(256)).max(16),
  servingRequest: z.string().max(16_384),
  sealingKey: bytes(32),
  level: z.number().int().positive().optional(),
}) satisfies z.ZodType<JoinRequest>;
