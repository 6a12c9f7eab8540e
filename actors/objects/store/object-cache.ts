// A bounded cache of parsed objects: 200,000 objects take too much memory to keep parsed besides their text.

import { createBoundedCache } from '../../values/bounded-cache.ts';
import type { KindId, Stored } from '../../kinds/kinds.ts';

/** The most parsed objects in the cache. */
export const PARSED_OBJECTS_LIMIT = 40_000;
/** A light peer rereads little more than the objects of its own pods. */
export const LIGHT_OBJECTS_LIMIT = 2_000;
/** The approximate size of a parsed object. */
const PARSED_BYTES = 5 * 1024;
/** The fraction of the peer's memory budget for its zone that one cache may use. */
const PARSED_FRACTION = 1 / 8;
/**
 * Objects whose JSON is longer than this are parsed on each read instead of cached, because a few of them would take
 * more memory than all other objects.
 */
export const LARGE_LENGTH = 64 * 1024;

/** The size of the cache, for a peer with this much memory for its zone. */
export const parsedObjectsWithin = (memoryBytes: number): number =>
  Math.min(
    PARSED_OBJECTS_LIMIT,
    Math.max(1, Math.floor((memoryBytes * PARSED_FRACTION) / PARSED_BYTES)),
  );

export interface ObjectCache {
  /** The parsed object, if the cache has it at this revision. */
  readonly get: (key: string, modRevision: number) => Stored<KindId> | undefined;
  readonly set: (key: string, modRevision: number, object: Stored<KindId>, text?: string) => void;
  readonly delete: (key: string) => void;
}

interface Held {
  readonly modRevision: number;
  readonly object: Stored<KindId>;
  readonly weight: number;
}

/** A typical object has fewer fields, items, lists and maps than this. */
const USUAL_PARTS = 500;
/** The approximate size of each further one, when it is parsed. */
const PART_BYTES = 40;

/**
 * The cache weight of an object's JSON, in typical objects. Length alone is misleading: a list of empty lists takes
 * twenty times its length when parsed.
 */
function weightOf(text: string): number {
  if (text.length < 2 * USUAL_PARTS) return 1;
  let parts = 0;
  for (const mark of ',[{') {
    for (let at = text.indexOf(mark); at >= 0; at = text.indexOf(mark, at + 1)) parts++;
  }
  const furtherBytes = Math.max(0, parts - USUAL_PARTS) * PART_BYTES;
  return Math.max(1 + furtherBytes / PARSED_BYTES, text.length / (2 * PARSED_BYTES));
}

export function createObjectCache(limit = PARSED_OBJECTS_LIMIT): ObjectCache {
  const cache = createBoundedCache<Held>(limit, ({ weight }) => weight);
  return {
    get: (key, modRevision) => {
      const held = cache.get(key);
      return held?.modRevision === modRevision ? held.object : undefined;
    },
    set: (key, modRevision, object, text = '') =>
      cache.set(key, { modRevision, object, weight: weightOf(text) }),
    delete: cache.delete,
  };
}
