// The form in which a light peer's slice of the state travels and is stored.

import { z } from 'zod';
import type { KeyValue } from '../store/store.ts';

const count = z.number().int().nonnegative();

/** A key with its value, or a key alone, which is no longer in the slice. */
const sliceRow = z.union([
  z.tuple([z.string(), z.boolean(), z.string(), count, count, count, count]),
  z.tuple([z.string()]),
]);
export type SliceRow = z.infer<typeof sliceRow>;

export const slicePosition = z.object({
  epoch: z.number(),
  revision: count,
  /** The release of the full peer, since another release may define slices differently. */
  version: z.string(),
});
export type SlicePosition = z.infer<typeof slicePosition>;

/** One part of an update. The parts take effect together, with the one that has `end`. */
export const slicePart = z.object({
  rows: z.array(sliceRow),
  end: z
    .object({
      position: slicePosition,
      /** Whether the update lists the whole slice. Only then does a missing key mean a deletion. */
      isComplete: z.boolean(),
    })
    .optional(),
});
export type SlicePart = z.infer<typeof slicePart>;

export interface SliceEntry {
  readonly kv: KeyValue;
  /** Whether every slice has this key with its stored value, whatever else is in the store. */
  readonly isCommon: boolean;
}

export const sliceRowOf = ({ kv, isCommon }: SliceEntry): SliceRow => [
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

export const charactersOf = ([key, , value = '']: SliceRow): number => key.length + value.length;
