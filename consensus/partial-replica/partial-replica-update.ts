// The form in which a light peer's partial replica of the state travels and is stored.

import { z } from 'zod';
import type { KeyValue } from '../store/store.ts';

const count = z.number().int().nonnegative();

/** A key with its value, or a key alone, which is no longer in the partial replica. */
const sliceRow = z.union([
  z.tuple([z.string(), z.boolean(), z.string(), count, count, count, count]),
  z.tuple([z.string()]),
]);
export type UpdateRow = z.infer<typeof sliceRow>;

export const partialReplicaPosition = z.object({
  epoch: z.number(),
  revision: count,
  /** The release of the full peer, since another release may define partial replicas differently. */
  version: z.string(),
});
export type PartialReplicaPosition = z.infer<typeof partialReplicaPosition>;

/** One part of an update. The parts take effect together, with the one that has `end`. */
export const updatePart = z.object({
  rows: z.array(sliceRow),
  end: z
    .object({
      position: partialReplicaPosition,
      /** Whether the update lists the whole partial replica. Only then does a missing key mean a deletion. */
      isComplete: z.boolean(),
    })
    .optional(),
});
export type UpdatePart = z.infer<typeof updatePart>;

export interface PartialReplicaEntry {
  readonly kv: KeyValue;
  /** Whether every partial replica has this key with its stored value, whatever else is in the store. */
  readonly isCommon: boolean;
}

export const updateRowOf = ({ kv, isCommon }: PartialReplicaEntry): UpdateRow => [
  kv.key,
  isCommon,
  kv.value,
  kv.createRevision,
  kv.modRevision,
  kv.version,
  kv.lease,
];

/** A part ends once its rows have this many characters. */
export const PART_CHARACTERS = 256 * 1024;

export const charactersOf = ([key, , value = '']: UpdateRow): number => key.length + value.length;
