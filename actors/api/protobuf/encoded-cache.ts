// Keeps encoded objects, so that lists and watches in protobuf do not encode each object again.

import { createBoundedCache } from '../../values/bounded-cache.ts';

/** The most bytes, and the part of the memory. Nothing is kept until a client asks for protobuf. */
const KEPT_BYTES_LIMIT = 64 * 1024 * 1024;
const KEPT_PART = 1 / 32;

/** What an item costs beside its bytes. */
const ENTRY_BYTES = 300;

interface KeptItem {
  readonly revision: number;
  readonly item: Uint8Array;
}

/**
 * Returns what is kept under a key for this revision, or else what `encode` makes. An object in its stored form has its
 * store key, and any other form of it a longer one.
 */
export type KeptItems = (key: string, revision: number, encode: () => Uint8Array) => Uint8Array;

export function createKeptItems(memoryBytes = Infinity): KeptItems {
  const items = createBoundedCache(
    Math.min(KEPT_BYTES_LIMIT, memoryBytes * KEPT_PART),
    ({ item }: KeptItem) => item.length + ENTRY_BYTES,
  );
  return (key, revision, encode) => {
    const known = items.get(key);
    if (known?.revision === revision) return known.item;
    const item = encode();
    // Whoever still reads an old revision does not displace the newest.
    if (known === undefined || known.revision < revision) items.set(key, { revision, item });
    return item;
  };
}
