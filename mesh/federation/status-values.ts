// Validates the statuses of other zones, and this zone's peers' reports about them.

import { z } from 'zod';
import type { ToldTie, ZoneNews } from './federation.ts';

/** The most zone statuses in one message, and the most addresses of one zone. */
export const NEWS_LIMIT = 64;

const text = z.string().max(512);
const count = z.number().nonnegative();

export const zoneNews = z.object({
  zone: text,
  charter: count,
  level: count,
  hasQuorum: z.boolean(),
  alivePeers: count,
  peers: count,
  freeCpuMillis: count,
  price: text.optional(),
  addresses: z.array(text).max(NEWS_LIMIT),
}) satisfies z.ZodType<ZoneNews>;

export const toldTie = z.object({
  roundTripMs: count.optional(),
  news: zoneNews.optional(),
  observedAddress: text.optional(),
}) satisfies z.ZodType<ToldTie>;
