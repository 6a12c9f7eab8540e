// Validates the statuses of other zones, and this zone's peers' reports about them.

import { z } from 'zod';
import type { PublishedReachability, ZoneStatusReport } from './federation.ts';

/** The most zone statuses in one message, and the most addresses of one zone. */
export const REPORTS_LIMIT = 64;

/** The most public endpoints that a zone publishes, and the most addresses of each: one for each IP family. */
export const ENDPOINTS_LIMIT = 8;
export const PUBLIC_ADDRESSES_LIMIT = 2;

const text = z.string().max(512);
const count = z.number().nonnegative();

export const zoneReportSchema = z.object({
  zone: text,
  charter: count,
  recoveries: z.array(z.object({ zone: text, after: count, atMs: count })).optional(),
  level: count,
  hasQuorum: z.boolean(),
  alivePeers: count,
  peers: count,
  freeCpuMillis: count,
  price: text.optional(),
  spending: count.optional(),
  upgraded: text.optional(),
  addresses: z.array(text).max(REPORTS_LIMIT),
  endpoints: z
    .array(z.object({ node: text, addresses: z.array(text).max(PUBLIC_ADDRESSES_LIMIT) }))
    .max(ENDPOINTS_LIMIT)
    .optional(),
}) satisfies z.ZodType<ZoneStatusReport>;

export const publishedReachabilitySchema = z.object({
  roundTripMs: count.optional(),
  news: zoneReportSchema.optional(),
  observedAddress: text.optional(),
}) satisfies z.ZodType<PublishedReachability>;
