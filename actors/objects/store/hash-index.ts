// An inverted index whose terms are 32-bit hashes. It has no object for each term, since a large zone has 300,000.

export interface HashIndex {
  /** Replaces all hashes of the key. They must be signed, which V8 stores inline. */
  readonly put: (key: string, hashes: readonly number[]) => void;
  readonly delete: (key: string) => void;
  /** The keys with this hash, in no order. */
  readonly keysOf: (hash: number) => readonly string[];
}

/** Pairs of a hash and a key, at the same position. */
interface Bucket {
  readonly hashes: number[];
  readonly keys: string[];
}

/** One of 4,096 buckets. */
const bucketNumberOf = (hash: number): number => (hash ^ (hash >>> 16)) & 0xfff;

export function createHashIndex(): HashIndex {
  const buckets = new Map<number, Bucket>();
  const hashesOf = new Map<string, readonly number[]>();

  const add = (hash: number, key: string): void => {
    const bucket = buckets.getOrInsertComputed(bucketNumberOf(hash), () => ({
      hashes: [],
      keys: [],
    }));
    bucket.hashes.push(hash);
    bucket.keys.push(key);
  };
  /** The last pair of the bucket takes the place of the removed one. */
  const remove = (hash: number, key: string): void => {
    const { hashes, keys } = buckets.get(bucketNumberOf(hash))!;
    let at = hashes.length - 1;
    while (hashes[at] !== hash || keys[at] !== key) at--;
    hashes[at] = hashes.at(-1)!;
    keys[at] = keys.at(-1)!;
    hashes.pop();
    keys.pop();
    if (keys.length === 0) buckets.delete(bucketNumberOf(hash));
  };

  return {
    put: (key, hashes) => {
      const stale = new Set(hashesOf.get(key));
      const wanted = [...new Set(hashes)];
      for (const hash of wanted) if (!stale.delete(hash)) add(hash, key);
      for (const hash of stale) remove(hash, key);
      hashesOf.set(key, wanted);
    },
    delete: (key) => {
      for (const hash of hashesOf.get(key) ?? []) remove(hash, key);
      hashesOf.delete(key);
    },
    keysOf: (hash) => {
      const bucket = buckets.get(bucketNumberOf(hash));
      return bucket?.keys.filter((_, at) => bucket.hashes[at] === hash) ?? [];
    },
  };
}
