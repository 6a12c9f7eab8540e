// The records of unreplicated writes, which a former home zone keeps until it has replayed them at its successor.

import { z } from 'zod';
import { defineRecords, type StoreView } from '../../../consensus/index.ts';
import { isObject } from '../../../runtime/index.ts';
import type { KubernetesObject, ObjectKey } from '../../kinds/kinds.ts';
import { storeKey } from '../store/object-keys.ts';
import { zonesPrefix } from './record-prefixes.ts';

/** The key prefix of unreplicated writes, followed by the object's store key. */
export const unreplicatedPrefix = `${zonesPrefix}late`;

const objectSchema = z.custom<KubernetesObject>(isObject);

const unreplicatedWriteSchema = z.object({
  /** The zone that took over as the home zone. */
  home: z.string(),
  foundAtMs: z.number(),
  /** The object as the new home zone knew it; absent if it was created later, or that revision is compacted. */
  before: objectSchema.optional(),
  /** The object as it was in this zone; absent if it was deleted. */
  after: objectSchema.optional(),
  /** The revisions at which the store's history has `before` and `after`, with a Secret's data. Absent in 0.2.0. */
  revisions: z.object({ before: z.number(), after: z.number() }).exactOptional(),
  /** Set if the object was created after the last revision that the new home zone had mirrored. */
  isNew: z.literal(true).exactOptional(),
  /** Set for a deletion of which this zone has a record. Below format level 5, the object was merely missing. */
  isRecorded: z.literal(true).exactOptional(),
  /** The uid of the claim that the replay has deleted in the new home zone. The record stays until the mirror shows that. */
  deletedUid: z.string().exactOptional(),
  /** Why the write was not replayed at the new home zone; absent until a replay has been attempted. */
  why: z.string().exactOptional(),
});
export type UnreplicatedWrite = Readonly<z.infer<typeof unreplicatedWriteSchema>>;
export const unreplicatedRecords = defineRecords(unreplicatedPrefix, unreplicatedWriteSchema);

/** Whether a user has deleted the object in this zone, and the mirror of the new home zone does not show that yet. */
export function awaitsDeletion(records: Pick<StoreView, 'get'>, key: ObjectKey): boolean {
  const write = unreplicatedRecords.at(storeKey(key)).read(records);
  return write !== undefined && write.after === undefined && write.why === undefined;
}
