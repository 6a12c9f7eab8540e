// What zones say to each other about shared namespaces, over a stream of the service `follow`.
//
//   follower --> place                          I have seen everything up to there
//            <-- list of NAMESPACE              all keys there are, with revisions
//            --> wanted                         those that are new or other here
//            <-- changes                        and from then on whatever changes
//
// Keys are the same in both logs.

import { z } from 'zod';

/** How far a zone has followed another. */
export interface Place {
  /** Of the other zone's log: after a recovery its revisions count anew. */
  readonly epoch: number;
  readonly revision: number;
}

/** For each namespace the term of the home that told it whole, or 0, and the epoch of that home's log. */
export type Covered = Record<string, [term: number, epoch: number]>;

export const followHeader = z.discriminatedUnion('type', [
  z.object({
    type: z.literal('follow'),
    place: z.object({ epoch: z.number(), revision: z.number() }).optional(),
    covered: z.record(z.string(), z.tuple([z.number(), z.number()])),
  }),
  /** Answered once the asked zone has followed the asking one as far as that. */
  z.object({ type: z.literal('have'), revision: z.number() }),
  /** Whether the asked zone has ended its copy of that namespace, and which epoch of the asking zone it mirrors. */
  z.object({ type: z.literal('lacks'), namespace: z.string() }),
]);
export type FollowHeader = z.infer<typeof followHeader>;

const change = z.object({
  key: z.string(),
  revision: z.number(),
  /** Absent for what is gone. */
  value: z.string().optional(),
});
export type Change = z.infer<typeof change>;

export const told = z.discriminatedUnion('type', [
  z.object({
    type: z.literal('list'),
    epoch: z.number(),
    namespace: z.string(),
    term: z.number(),
    /** Whether this zone's own objects may be replaced. */
    isAdopting: z.boolean(),
    /** If the follower was the home before: up to which revision of its log the new home knew what it wrote. */
    known: z.number(),
    /** The epoch of the follower's log that the new home had mirrored. */
    knownEpoch: z.number().optional(),
    /** Each with its revision, and the uid of an object. */
    keys: z.array(z.tuple([z.string(), z.number(), z.string()])),
    /** Whether the list ends here. */
    isLast: z.boolean(),
  }),
  z.object({
    type: z.literal('changes'),
    epoch: z.number(),
    changes: z.array(change),
    /** Everything up to this revision has been told now. */
    reached: z.number().optional(),
  }),
]);
export type Told = z.infer<typeof told>;

export const asked = z.discriminatedUnion('type', [
  z.object({ type: z.literal('want'), keys: z.array(z.string()) }),
  /** Asks for the list of a namespace again. */
  z.object({ type: z.literal('list'), namespace: z.string() }),
]);
export type Asked = z.infer<typeof asked>;
