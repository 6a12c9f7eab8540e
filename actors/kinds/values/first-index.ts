// `indexOf` for loops that look for duplicates: a long list is indexed once, so the loop takes linear time.

/** Lists up to this length are searched directly. */
const SHORT_LIST = 32;

const indexes = new WeakMap<readonly unknown[], ReadonlyMap<unknown, number>>();

/** The index of the first occurrence of `item`, or -1. The list must not change after the first call. */
export function firstIndex<T>(list: readonly T[], item: T): number {
  if (list.length <= SHORT_LIST) return list.indexOf(item);
  const index = indexes.getOrInsertComputed(list, () => {
    const made = new Map<unknown, number>();
    for (let i = list.length - 1; i >= 0; i--) made.set(list[i], i);
    return made;
  });
  return index.get(item) ?? -1;
}

/** Like `includes`, but uses the index of `firstIndex` for long lists. */
export const listHas = <T>(list: readonly T[], item: T): boolean => firstIndex(list, item) >= 0;
