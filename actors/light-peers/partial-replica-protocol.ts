// The stream between a light peer and its full peer.
//
//   light peer --hello, then requests--> full peer --updates of the partial replica, with the status and the replies-->
//
// A reply travels at the end of an update, so the light peer has applied a write when it learns its result.

import { z } from 'zod';
import { updatePart, partialReplicaPosition, type Transaction } from '../../consensus/index.ts';
import { isObject, type ErrorCode } from '../../runtime/index.ts';
import type { User } from '../api/request/api-request.ts';

/** Released peers open the stream by this name, so the string must not change. */
export const PARTIAL_REPLICA_PROTOCOL = 'slice';

/** How often an idle stream reports its position. */
export const HEARTBEAT_INTERVAL_MS = 1_000;
/** A light peer with more keys of its own than this gets its whole partial replica again, instead of listing them. */
export const HELD_KEYS_LIMIT = 20_000;

const duration = z.number().nonnegative().max(600_000);
const lease = z.number().int().positive();

export const userSchema = z.custom<User>(
  (value) => z.object({ name: z.string(), groups: z.array(z.string()) }).safeParse(value).success,
);

/** The store checks the content of a transaction when it encodes it. */
const transaction = z.custom<Transaction>(
  (value) => isObject(value) && Array.isArray(value['compare']) && Array.isArray(value['success']),
);

const lightRequest = z.discriminatedUnion('type', [
  z.object({
    type: z.literal('transact'),
    transaction,
    onBehalfOf: z.string(),
    deadlineMs: duration,
  }),
  z.object({ type: z.literal('barrier'), deadlineMs: duration }),
  z.object({ type: z.literal('grant-lease'), ttlMs: z.number().positive() }),
  z.object({ type: z.literal('keep-lease'), lease, deadlineMs: duration }),
  z.object({ type: z.literal('revoke-lease'), lease }),
  /** An API request from inside the light peer's process, such as an eviction while it leaves. */
  z.object({
    type: z.literal('api'),
    method: z.string(),
    path: z.string(),
    query: z.string(),
    headers: z.record(z.string(), z.string().optional()),
    body: z.instanceof(Uint8Array),
    user: userSchema.optional(),
  }),
]);
export type LightRequest = z.infer<typeof lightRequest>;

export const fromLightPeer = z.discriminatedUnion('type', [
  z.object({
    type: z.literal('hello'),
    node: z.string(),
    position: partialReplicaPosition.optional(),
    /** The keys that are not common; absent if the light peer wants its whole partial replica. */
    keys: z.array(z.string()).max(HELD_KEYS_LIMIT).optional(),
  }),
  z.object({ type: z.literal('request'), id: z.number(), request: lightRequest }),
]);
export type FromLightPeer = z.infer<typeof fromLightPeer>;

const reply = z.object({
  id: z.number(),
  value: z.unknown().optional(),
  error: z
    .object({
      code: z.string().transform((code) => code as ErrorCode),
      message: z.string(),
      details: z.record(z.string(), z.union([z.string(), z.number(), z.boolean()])),
    })
    .optional(),
});
export type Reply = z.infer<typeof reply>;

const peers = z.array(z.string());
const roster = z.object({ voters: peers, learners: peers, witnesses: peers });

export const fromFullPeer = updatePart.extend({
  status: z
    .object({
      term: z.number(),
      leader: z.string().optional(),
      appliedIndex: z.number(),
      staleMs: z.number().or(z.literal(Infinity)),
      /** Absent while it is unchanged. */
      roster: roster.optional(),
    })
    .optional(),
  replies: z.array(reply).optional(),
});
export type FromFullPeer = z.infer<typeof fromFullPeer>;
