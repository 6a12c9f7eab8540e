// Validates the statuses of other zones, and this zone's peers' reports about them.

import { z } from 'zod';
import type { PublishedReachability, ZoneStatusReport } from './federation.ts';

/** The most zone statuses in one message, and the most addresses of one zone. */
export const REPORTS_LIMIT = 64;

const text = z.string().max(512);
const count = z.number().nonnegative();

export const zoneReportSchema = z.object({
  zone: text,
  charter: count,
  level: count,
  hasQuorum: z.boolean(),
  alivePeers: count,
  peers: count,
  freeCpuMillis: count,
  price: text.optional(),
  addresses: z.array(text).max(REPORTS_LIMIT),
}) satisfies z.ZodType<ZoneStatusReport>;

export const publishedReachabilitySchema = z.object({
  roundTripMs: count.optional(),
  news: zoneReportSchema.optional(),
  observedAddress: text.optional(),
}) satisfies z.ZodType<PublishedReachability>;
