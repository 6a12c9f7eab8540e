// The protocol for forwarding a write between zones: the request as the client sent it, and the response.

import { z } from 'zod';

/** The user in whose name a zone replays its unreplicated writes. */
export const REPLAY_USER = 'late-edits';

const LIST_LIMIT = 1_000;
const text = z.string();

const said = z.object({ here: text, there: text });

export const writeRequest = z.object({
  method: text,
  path: text,
  query: text,
  /** The client's headers on which the response depends. */
  headers: z.record(text, text),
  body: z.custom<Uint8Array>((value) => value instanceof Uint8Array),
  user: z.object({ name: text, groups: z.array(text).max(LIST_LIMIT) }),
  /** The version of the mirrored object in the requesting zone, and the home zone's version that it shows. */
  version: said.optional(),
  /** The uid of the mirrored object and of the original in the home zone, if the two differ. */
  uid: said.optional(),
  /** For a replayed creation: the requesting zone has started the workload, so the home zone must not. */
  isStarted: z.boolean().optional(),
  /** Only a zone of 0.5.0 reads it, and refuses the replayed deletion of a claim without it. */
  checksDeletions: z.boolean().optional(),
});
export type ForwardedWriteRequest = z.infer<typeof writeRequest>;

export const writeResponse = z.object({
  status: z.int(),
  /** The response body as JSON text. */
  body: text,
  /** The values of Warning headers. */
  warnings: z.array(text).max(LIST_LIMIT),
});
export type ForwardedWriteResponse = z.infer<typeof writeResponse>;
