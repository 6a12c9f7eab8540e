// Caches encoded objects, so that lists and watches in protobuf do not encode each object again.

import { createBoundedCache } from '../../values/bounded-cache.ts';

/** The cache's limit in bytes, and as a fraction of memory. Nothing is cached until a client asks for protobuf. */
const CACHE_BYTES_LIMIT = 64 * 1024 * 1024;
const CACHE_FRACTION = 1 / 32;

/** The memory overhead of a cache entry, besides its encoded bytes. */
const ENTRY_BYTES = 300;

interface CachedItem {
  readonly revision: number;
  readonly item: Uint8Array;
}

/**
 * Returns the cached item for this key and revision, or else the result of `encode`. An object in its stored form uses
 * its store key, and any other form of it a longer key.
 */
export type EncodedCache = (key: string, revision: number, encode: () => Uint8Array) => Uint8Array;

export function createEncodedCache(memoryBytes = Infinity): EncodedCache {
  const items = createBoundedCache(
    Math.min(CACHE_BYTES_LIMIT, memoryBytes * CACHE_FRACTION),
    ({ item }: CachedItem) => item.length + ENTRY_BYTES,
  );
  return (key, revision, encode) => {
    const known = items.get(key);
    if (known?.revision === revision) return known.item;
    const item = encode();
    // An old revision does not replace a newer revision in the cache.
    if (known === undefined || known.revision < revision) items.set(key, { revision, item });
    return item;
  };
}
