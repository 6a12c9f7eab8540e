// Asks another zone whether it has mirrored this zone up to a revision.

import { z } from 'zod';
import { requestFromZone, type FederationLinks } from '../../../mesh/index.ts';
import type { Clock } from '../../../runtime/index.ts';

/** How long the request waits for the other zone to catch up. */
const MIRROR_TIMEOUT_MS = 1_000;

const answer = z.object({ has: z.boolean() });

export async function askWhetherMirrored(
  links: Pick<FederationLinks, 'open'>,
  clock: Clock,
  zone: string,
  revision: number,
): Promise<boolean> {
  const ask = { type: 'have', revision };
  const response = await requestFromZone(links, clock, {
    zone,
    service: 'follow',
    ask,
    answer,
    withinMs: MIRROR_TIMEOUT_MS,
  });
  return response.ok && response.value.has;
}
