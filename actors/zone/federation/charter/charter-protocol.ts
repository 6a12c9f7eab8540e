// The charter protocol between zones, carried by the `vote` service of their federation links.

import { z } from 'zod';
import { respondToZone, requestFromZone, type FederationLinks } from '../../../../mesh/index.ts';
import type { Clock, Result } from '../../../../runtime/index.ts';
import { charterSchema } from '../../../objects/federation/charter.ts';
import {
  writerLeaseRequest,
  writerLeaseResponse,
  type AskWriterLease,
} from '../../../objects/federation/zone-writer-leases.ts';
import type { CharterServer } from './charter-server.ts';
import type { MirrorProgressByHome } from './home-failover.ts';
import type { CharterStamp } from './lineage.ts';
import type { VoteAnswer, VoteRequest } from './vote.ts';
import type { LeaseAnswer } from './zone-lease.ts';

/** A zone that does not respond within this time counts as unreachable. */
const RESPONSE_TIMEOUT_MS = 5_000;

const ballot = z.object({ counter: z.number().int().min(0), id: z.string().max(100) });
const stamp = z.object({
  version: z.number().int(),
  recoveries: z
    .array(z.object({ zone: z.string(), after: z.number().int(), atMs: z.number() }))
    .readonly()
    .optional(),
});
const proposal = { by: z.string(), charter: charterSchema };

const question = z.discriminatedUnion('type', [
  z.object({ type: z.literal('prepare'), ballot, base: stamp }),
  z.object({ type: z.literal('accept'), ballot, base: charterSchema, ...proposal }),
  z.object({ type: z.literal('learn'), charter: charterSchema }),
  /** Renews the lease of the requesting zone. */
  z.object({ type: z.literal('lease'), holder: stamp }),
  /** Asks how far the receiving zone has mirrored each home zone. */
  z.object({ type: z.literal('followed') }),
  z.object({ type: z.literal('writer-lease'), request: writerLeaseRequest }),
]);

const unable = z.object({
  type: z.literal('unable'),
  why: z.string(),
  reason: z.string().optional(),
});
const voteAnswer = z.discriminatedUnion('type', [
  z.object({
    type: z.literal('promised'),
    accepted: z.object({ ballot, ...proposal }).optional(),
  }),
  z.object({ type: z.literal('accepted') }),
  z.object({ type: z.literal('learnt') }),
  z.object({ type: z.literal('outbid'), promised: ballot }),
  z.object({ type: z.literal('behind'), known: charterSchema }),
  z.object({ type: z.literal('heard'), zones: z.array(z.string()) }),
  unable,
]);
const leaseAnswer = z.object({ newest: z.number().int(), known: charterSchema.optional() });
const followed = z.record(
  z.string(),
  z.object({
    epoch: z.number(),
    revision: z.number(),
    namespaces: z.array(z.string()),
    terms: z.record(z.string(), z.number()).optional(),
  }),
);

/** Sends charter requests to other zones. */
export interface CharterRpc {
  /** A zone that does not respond counts as `unable`. */
  readonly vote: (zone: string, request: VoteRequest) => Promise<VoteAnswer>;
  readonly renew: (zone: string, holder: CharterStamp) => Promise<Result<LeaseAnswer>>;
  readonly followed: (zone: string) => Promise<Result<MirrorProgressByHome>>;
  readonly writerLease: AskWriterLease;
}

export function createCharterRpc(links: Pick<FederationLinks, 'open'>, clock: Clock): CharterRpc {
  const askFor =
    <T>(responseSchema: z.ZodType<T>) =>
    (zone: string, ask: z.input<typeof question>): Promise<Result<T>> =>
      requestFromZone(links, clock, {
        zone,
        service: 'vote',
        ask,
        answer: responseSchema,
        withinMs: RESPONSE_TIMEOUT_MS,
      });
  const askVote = askFor(voteAnswer);
  return {
    vote: async (zone, request) => {
      const response = await askVote(zone, request);
      return response.ok ? response.value : { type: 'unable', why: response.error.message };
    },
    renew: (zone, holder) => askFor(leaseAnswer)(zone, { type: 'lease', holder }),
    followed: (zone) => askFor(followed)(zone, { type: 'followed' }),
    writerLease: async (zone, request) => {
      const response = await askFor(writerLeaseResponse)(zone, { type: 'writer-lease', request });
      return response.ok ? response.value : { type: 'unable', why: response.error.message };
    },
  };
}

/** Registers this peer to answer charter requests on behalf of its zone. */
export function serveCharterRequests(
  links: Pick<FederationLinks, 'handle'>,
  server: CharterServer,
): void {
  const respondTo = async (from: string, header: unknown): Promise<unknown> => {
    const read = question.safeParse(header);
    if (!read.success) return { type: 'unable', why: 'it does not understand the request' };
    const asked = read.data;
    if (asked.type === 'followed') return server.followed();
    if (asked.type === 'writer-lease') return server.writerLease(from, asked.request);
    if (asked.type !== 'lease') return server.vote(asked);
    const renewed = await server.renew(from, asked.holder);
    return renewed.ok ? renewed.value : { type: 'unable', why: renewed.error.message };
  };
  links.handle('vote', (from, header, stream) => {
    void respondTo(from, header).then((response) => respondToZone(stream, response));
  });
}
