// The change stream protocol for mirroring spread namespaces, carried by the `follow` service between zones.
//
//   subscriber --> cursor                       it has seen everything up to there
//              <-- list of NAMESPACE            all keys, with revisions
//              --> wanted                       the keys that the subscriber lacks or has in another revision
//              <-- changes                      their values, and from then on every change
//
// Keys are the same in both stores.

import { z } from 'zod';
import {
  streamCursorSchema,
  syncedNamespacesSchema,
} from '../../../objects/federation/mirror-cursors.ts';

export const followHeader = z.discriminatedUnion('type', [
  z.object({
    type: z.literal('follow'),
    place: streamCursorSchema.optional(),
    covered: syncedNamespacesSchema,
  }),
  /** Answered once the receiving zone has mirrored the requesting zone up to this revision. */
  z.object({ type: z.literal('have'), revision: z.number() }),
  /**
   * Asks whether the receiving zone has removed its mirror of the namespace, and which epoch of the requesting zone it
   * mirrors.
   */
  z.object({ type: z.literal('lacks'), namespace: z.string() }),
]);
export type ChangeStreamHeader = z.infer<typeof followHeader>;

const change = z.object({
  key: z.string(),
  revision: z.number(),
  /** Absent for a deleted key. */
  value: z.string().optional(),
});
export type Change = z.infer<typeof change>;

/** The uids of deleted objects, by store key. Absent in the lists of a zone that is not the home zone. */
const deleted = z.array(z.tuple([z.string(), z.array(z.string()).readonly()])).optional();

export const publisherMessage = z.discriminatedUnion('type', [
  z.object({
    type: z.literal('list'),
    epoch: z.number(),
    namespace: z.string(),
    term: z.number(),
    /** Whether the subscriber's own objects may be replaced. */
    isAdopting: z.boolean(),
    /** If the subscriber was the previous home zone: the last of its revisions that the new home zone had mirrored. */
    known: z.number(),
    /** The epoch of the subscriber's Raft log that the new home zone had mirrored. */
    knownEpoch: z.number().optional(),
    /** The optional kinds that the list covers. */
    kinds: z.array(z.string()).optional(),
    /** If the subscriber was the previous home zone: the optional kinds of which the new home zone had mirrors. */
    knownKinds: z.array(z.string()).optional(),
    /** Each key with its revision and, for an object, its uid. */
    keys: z.array(z.tuple([z.string(), z.number(), z.string()])),
    /** All deletion records of the namespace, on the last page. */
    deleted,
    /** Whether the list ends here. */
    isLast: z.boolean(),
  }),
  z.object({
    type: z.literal('changes'),
    epoch: z.number(),
    changes: z.array(change),
    /** The deletion records of the changed keys. */
    deleted,
    /** All changes up to this revision have now been sent. */
    reached: z.number().optional(),
  }),
]);
export type PublisherMessage = z.infer<typeof publisherMessage>;

export const subscriberMessage = z.discriminatedUnion('type', [
  z.object({ type: z.literal('want'), keys: z.array(z.string()) }),
  /** Asks for the list of a namespace again. */
  z.object({ type: z.literal('list'), namespace: z.string() }),
]);
export type SubscriberMessage = z.infer<typeof subscriberMessage>;
