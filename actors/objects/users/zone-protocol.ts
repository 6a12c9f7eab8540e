// The link service `users`, by which zones mirror each other's users and revoked certificates.

import { z } from 'zod';
import { requestFromZone, type FederationLinks } from '../../../mesh/index.ts';
import type { Clock, Result } from '../../../runtime/index.ts';

const REQUEST_TIMEOUT_MS = 5_000;

const short = z.string().max(64);

export const usersRequest = z.discriminatedUnion('type', [
  /** The sender's records have changed. The response says whether the receiver has mirrored them. */
  z.object({ type: z.literal('changed') }),
  /** Asks for the receiver's records, unless they have this digest. */
  z.object({ type: z.literal('pull'), digest: short }),
  /** A login of the receiver was used in the sender's zone, and is due for renewal. */
  z.object({ type: z.literal('used'), name: short, id: short }),
]);
export type UsersRequest = z.infer<typeof usersRequest>;

export interface ZoneCalls {
  readonly federation: Pick<FederationLinks, 'open'>;
  readonly clock: Clock;
}

export const askAboutUsers = <T>(
  { federation, clock }: ZoneCalls,
  zone: string,
  ask: UsersRequest,
  answer: z.ZodType<T>,
): Promise<Result<T>> =>
  requestFromZone(federation, clock, {
    zone,
    service: 'users',
    ask,
    answer,
    withinMs: REQUEST_TIMEOUT_MS,
  });
