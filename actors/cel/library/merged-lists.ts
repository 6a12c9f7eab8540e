// The `+` operator on lists. Lists whose schema has the list type `set` or `map` are merged, not concatenated.

import type { Budget } from '../budget.ts';
import { ITEM_COST } from '../cost/prices.ts';
import { areEqual } from '../equality.ts';
import { JsonList } from '../json-values.ts';
import { List, MapValue, type Value } from '../values.ts';

/** Whether two items have the same identity in the merged list. */
function sameness(
  { merge, itemKeys = [] }: JsonList['type'],
  budget: Budget,
): ((one: Value, two: Value) => boolean) | undefined {
  const isSame = (one: Value | undefined, two: Value | undefined): boolean => {
    budget.spend(ITEM_COST);
    return one === undefined || two === undefined ? one === two : areEqual(budget, one, two);
  };
  if (merge === 'set') return isSame;
  if (merge !== 'map') return undefined;
  return (one, two) =>
    one instanceof MapValue &&
    two instanceof MapValue &&
    itemKeys.every((key) => isSame(one.find(key), two.find(key)));
}

/**
 * Items of the first list keep their positions. An item of the second list replaces the item with the same identity, or
 * is appended.
 */
export function mergedLists(budget: Budget, one: List, two: List): List {
  const isSame = one instanceof JsonList ? sameness(one.type, budget) : undefined;
  budget.spend((one.size + two.size) * ITEM_COST);
  if (isSame === undefined) return new List([...one.toArray(), ...two.toArray()]);
  const merged = [...one.toArray()];
  for (const item of two.toArray()) {
    const position = merged.findIndex((known) => isSame(known, item));
    if (position === -1) merged.push(item);
    else merged[position] = item;
  }
  return new List(merged);
}
