// Writer leases, which voting zones grant to the nodes that write a namespace's geo-replicated volumes.
//
// A node runs its writers only while it holds a lease at a majority of voting zones, and a voting zone accepts a
// failover only while it has granted none. The majorities overlap, so the old writers have stopped by then.

import { z } from 'zod';

export const WRITER_LEASE_MS = 30_000;
/** The lease for a planned restart of the peer. */
export const EXTENDED_WRITER_LEASE_MS = 140_000;

const name = z.string().max(253);

export const writerLeaseRequest = z.discriminatedUnion('action', [
  z.object({
    action: z.enum(['renew', 'extend']),
    namespace: name,
    peer: name,
    /** The version of the last takeover that the holder knows; 0 if there was none. */
    takeover: z.int(),
    /** The id of an extended lease on which no deadline relies any more. */
    release: z.number().optional(),
  }),
  /** Asks whether any node holds a lease. */
  z.object({ action: z.literal('inspect'), namespace: name }),
]);
export type WriterLeaseRequest = z.infer<typeof writerLeaseRequest>;

export const writerLeaseResponse = z.discriminatedUnion('type', [
  z.object({ type: z.literal('granted'), extension: z.number().optional() }),
  /** No lease exists at this revision of the zone's store. */
  z.object({ type: z.literal('free'), revision: z.number() }),
  z.object({ type: z.literal('unable'), why: z.string() }),
]);
export type WriterLeaseResponse = z.infer<typeof writerLeaseResponse>;

/** Sends the request to a zone, which may be this one. A zone that does not respond counts as `unable`. */
export type AskWriterLease = (
  zone: string,
  request: WriterLeaseRequest,
) => Promise<WriterLeaseResponse>;
