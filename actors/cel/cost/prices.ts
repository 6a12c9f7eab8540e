// The costs of CEL evaluation steps. They match Kubernetes, so that an expression costs the same here.

import { lengthOf } from '../characters.ts';
import type { LoopName } from '../syntax/syntax-tree.ts';
import { List, MapValue, Optional, type Value } from '../values.ts';

/** The cost of reading a variable or a field. */
export const NAME_COST = 1;
export const LIST_COST = 10;
export const MAP_COST = 30;
export const OBJECT_COST = 40;
/** The cost of each scanned character. */
export const CHARACTER_COST = 0.1;
/** The cost of each character of a regular expression; multiplied by the cost of the searched string. */
export const PATTERN_COST = 0.25;

/** The cost of each item, and each field, that is visited within a value. Powers of two, so that sums stay exact. */
export const ITEM_COST = 1 / 4;
export const FIELD_COST = 1;

interface LoopCost {
  /**
   * The cost of starting with an empty list or map. It counts only for the worst case, since all evaluations share that
   * value.
   */
  readonly start: number;
  readonly whole: number;
  /** The cost of each visited item. */
  readonly each: number;
  /** The cost of each item that passes the macro's condition. */
  readonly taken: number;
  /** The cost of detecting that an item decided the result, unless it was the last. */
  readonly last: number;
}

const building = { start: LIST_COST, whole: 1, each: 0, taken: LIST_COST + 2, last: 0 };
const mapping = { ...building, start: MAP_COST };

/** The overhead of each comprehension macro, besides the cost of its subexpressions. */
export const LOOP_COSTS: Readonly<Record<LoopName, LoopCost>> = {
  all: { start: 0, whole: 1, each: 3, taken: 0, last: 2 },
  exists: { start: 0, whole: 1, each: 4, taken: 0, last: 3 },
  existsOne: { start: 0, whole: 2, each: 0, taken: 2, last: 0 },
  filter: { ...building, taken: LIST_COST + 3 },
  map: building,
  transformList: building,
  transformMap: { ...mapping, taken: 3 },
  transformMapEntry: { ...mapping, taken: 2 },
};

export const perCharacter = (size: number): number => Math.ceil(size * CHARACTER_COST);

/** Returns 1 for a value without a size. */
export function sizeOf(value: Value): number {
  if (typeof value === 'string') return lengthOf(value);
  if (typeof value !== 'object' || value === null) return 1;
  if (value instanceof List || value instanceof MapValue) return value.size;
  if (value instanceof Uint8Array) return value.length;
  if (value instanceof Optional && value.value !== undefined) return sizeOf(value.value);
  return 1;
}
