// A bounded cache that drops old entries, and memoised functions of short texts.

export interface BoundedCache<V> {
  readonly get: (key: string) => V | undefined;
  readonly set: (key: string, value: V) => void;
  readonly delete: (key: string) => void;
}

/**
 * A cache with two generations that holds at most `limit` values, or values of that total size. When the young
 * generation is full, it becomes the old generation, and values that have not been used since the previous swap are
 * dropped.
 */
export function createBoundedCache<V>(
  limit: number,
  sizeOf: (value: V) => number = () => 1,
): BoundedCache<V> {
  let young = new Map<string, V>();
  let youngSize = 0;
  let old = new Map<string, V>();

  const drop = (key: string): void => {
    const value = young.get(key);
    if (value !== undefined) youngSize -= sizeOf(value);
    young.delete(key);
  };
  const keep = (key: string, value: V): void => {
    drop(key);
    young.set(key, value);
    youngSize += sizeOf(value);
    if (youngSize < limit / 2) return;
    old = young;
    young = new Map();
    youngSize = 0;
  };

  return {
    get: (key) => {
      const recent = young.get(key);
      if (recent !== undefined) return recent;
      const value = old.get(key);
      if (value !== undefined) keep(key, value);
      return value;
    },
    set: keep,
    delete: (key) => {
      drop(key);
      old.delete(key);
    },
  };
}

/** The most texts that one function remembers. */
const TEXTS_LIMIT = 2_000;
/** Longer texts are not remembered, because clients choose them. */
const TEXT_LENGTH = 256;

/**
 * Returns a function that remembers its results. It must depend only on the text. Results are shared, so nobody may
 * change them.
 */
export function memoized<V>(compute: (text: string) => V): (text: string) => V {
  const known = createBoundedCache<V>(TEXTS_LIMIT);
  return (text) => {
    if (text.length > TEXT_LENGTH) return compute(text);
    const remembered = known.get(text);
    if (remembered !== undefined) return remembered;
    // Copy the text, because a substring keeps its whole source string alive, such as a request body of 3 MiB.
    const copy = structuredClone(text);
    const found = compute(copy);
    known.set(copy, found);
    return found;
  };
}
