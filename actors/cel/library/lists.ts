// Functions of lists: sum, min, max, isSorted, indexOf, sort, distinct, flatten, slice and others.

import type { Budget } from '../budget.ts';
import { itemSizeOf, itemsOf, type Bound } from '../cost/bound.ts';
import { LIST_COST, ITEM_COST, perCharacter } from '../cost/prices.ts';
import { exactly, UNBOUNDED } from '../cost/size-range.ts';
import { areEqual, compareValues } from '../equality.ts';
import { ExpressionError, noSuchOverload } from '../expression-error.ts';
import { MACROS } from '../syntax/macros.ts';
import { Double, Duration, List, typeNameOf, Uint, type Value } from '../values.ts';
import { ARITHMETIC } from './arithmetic.ts';
import type { Library } from './library.ts';
import { overloadsOf, type Implementation } from './signature.ts';

const ZEROS = {
  int: 0,
  uint: new Uint(0n),
  double: new Double(0),
  duration: new Duration(0n),
} as const;
const ORDERED = [...Object.keys(ZEROS), 'bool', 'timestamp', 'string', 'bytes'];

/** Declares one overload for each item type; `TYPE` in the signature is replaced by the item type. */
const forTypes = (
  types: readonly string[],
  signature: string,
  implementation: (type: string) => Implementation,
): Readonly<Record<string, Implementation>> =>
  Object.fromEntries(
    types.map((type) => [signature.replaceAll('TYPE', type), implementation(type)]),
  );

function extreme(name: string, sign: number): (list: List) => Value {
  return (list) => {
    if (list.size === 0) throw new ExpressionError(`${name} called on empty list`);
    return list
      .toArray()
      .reduce((best, value) => (compareValues(value, best) * sign > 0 ? value : best));
  };
}

function isSorted(list: List): boolean {
  for (let i = 1; i < list.size; i++) {
    if (compareValues(list.at(i - 1), list.at(i)) > 0) return false;
  }
  return true;
}

const sumOf = (type: string): ((list: List) => Value) => {
  const add = ARITHMETIC[`_+_(${type}, ${type}): ${type}`] as (one: Value, two: Value) => Value;
  const zero: Value = ZEROS[type as keyof typeof ZEROS];
  const name = typeNameOf(zero);
  return (list) =>
    list.toArray().reduce((sum, value) => {
      if (typeNameOf(value) !== name) throw noSuchOverload();
      return add(sum, value);
    }, zero);
};

const isEqualTo =
  (budget: Budget, value: Value) =>
  (other: Value): boolean =>
    areEqual(budget, other, value);

const isText = (type: string | undefined): boolean => type === 'string' || type === 'bytes';

/** The cost of visiting all items, and every character of strings. */
const perItem = (type?: string) => ({
  cost: (size: number) => size,
  worst: (list: Bound) => {
    const each = isText(type ?? itemsOf(list.declared)?.kind) ? itemSizeOf(list).most : 0;
    return Math.min(UNBOUNDED, list.size.most * (1 + perCharacter(each)));
  },
});

const sorted = (list: List, keys: List): List => {
  const known = keys.toArray();
  const positions = known.map((_, i) => i);
  positions.sort((one, two) => compareValues(known[one]!, known[two]!));
  return new List(positions.map((position) => list.at(position)));
};

function distinct(budget: Budget, list: List): List {
  const found: Value[] = [];
  for (const value of list.toArray()) {
    if (!found.some(isEqualTo(budget, value))) found.push(value);
  }
  return new List(found);
}

function flattened(budget: Budget, list: List, depth: number | bigint = 1): readonly Value[] {
  if (depth < 0) throw new ExpressionError('level must be non-negative');
  budget.spend(list.size * ITEM_COST);
  return list
    .toArray()
    .flatMap((item) =>
      item instanceof List && depth > 0 ? flattened(budget, item, Number(depth) - 1) : [item],
    );
}

function slice(list: List, start: number, end: number): List {
  const call = `cannot slice(${start}, ${end})`;
  if (start < 0 || end < 0) throw new ExpressionError(`${call}, negative indexes not supported`);
  if (start > end) {
    throw new ExpressionError(`${call}, start index must be less than or equal to end index`);
  }
  if (end > list.size) throw new ExpressionError(`${call}, list is length ${list.size}`);
  return new List(list.toArray().slice(start, end));
}

function range(budget: Budget, size: number | bigint): List {
  if (size < 0) {
    throw new ExpressionError(`lists.range: size must be non-negative, got ${size}`);
  }
  // The cost is charged before the list is built, since nothing else limits the list's size.
  budget.spend(Number(size));
  return new List(Array.from({ length: Number(size) }, (_, i) => i));
}

const numberOr = ({ literal }: Bound, otherwise: number): number =>
  typeof literal === 'number' ? literal : otherwise;
/** The base cost of calling a function that builds a list. */
const MAKING = 1 + LIST_COST;
const perPair = (size: number): number => MAKING + 2 * size * size;
/** Strings cost more to compare than other values. */
const perPairOf = (type: string) => (size: number) =>
  MAKING + Math.ceil((isText(type) ? 2.1 : 2) * size * size);
const sameSize = ({ size }: Bound) => size;
const making = { cost: (size: number) => MAKING + size, size: sameSize };

/** Kubernetes' original list functions, and `includes`, which was added in 1.37. */
export const kubernetesLists: Library = {
  overloads: overloadsOf({
    ...forTypes(ORDERED, 'list(TYPE).isSorted(): bool', (type) => ({
      run: isSorted,
      ...perItem(type),
    })),
    ...forTypes(Object.keys(ZEROS), 'list(TYPE).sum(): TYPE', (type) => ({
      run: sumOf(type),
      ...perItem(),
    })),
    ...forTypes(ORDERED, 'list(TYPE).min(): TYPE', (type) => ({
      run: extreme('min', -1),
      ...perItem(type),
    })),
    ...forTypes(ORDERED, 'list(TYPE).max(): TYPE', (type) => ({
      run: extreme('max', 1),
      ...perItem(type),
    })),
    'list(A).indexOf(A): int': {
      spend: (budget: Budget, list: List, value: Value) =>
        list.toArray().findIndex(isEqualTo(budget, value)),
      ...perItem(),
    },
    'list(A).lastIndexOf(A): int': {
      spend: (budget: Budget, list: List, value: Value) =>
        list.toArray().findLastIndex(isEqualTo(budget, value)),
      ...perItem(),
    },
    'dyn.includes(dyn): bool': {
      spend: (budget: Budget, one: Value, value: Value) =>
        one instanceof List
          ? one.toArray().some(isEqualTo(budget, value))
          : areEqual(budget, one, value),
      ...perItem(),
    },
  }),
};

/** Version 3 of cel-go's functions of lists. */
export const lists: Library = {
  macros: MACROS.lists,
  overloads: overloadsOf({
    ...forTypes(ORDERED, 'list(TYPE).sort(): list(TYPE)', (type) => ({
      run: (list: List) => sorted(list, list),
      cost: perPairOf(type),
      size: sameSize,
    })),
    ...forTypes(ORDERED, 'list(T).@sortByAssociatedKeys(list(TYPE)): list(T)', (type) => ({
      run: sorted,
      cost: (_: number, size: number) => perPairOf(type)(size),
      size: sameSize,
    })),
    'list(T).distinct(): list(T)': { spend: distinct, cost: perPair, size: sameSize },
    'list(T).reverse(): list(T)': {
      run: (list: List) => new List(list.toArray().toReversed()),
      ...making,
    },
    'list(T).slice(int, int): list(T)': {
      run: slice,
      cost: (size) => MAKING + size,
      worst: ({ size }, start, end) =>
        MAKING + Math.max(0, numberOr(end, size.most) - numberOr(start, 0)),
      size: ({ size }, start, end) =>
        exactly(Math.max(0, numberOr(end, size.most) - numberOr(start, 0))),
    },
    'list(list(T)).flatten(): list(T)': {
      spend: (budget: Budget, list: List) => new List(flattened(budget, list)),
      ...making,
    },
    'list(dyn).flatten(int): list(dyn)': {
      spend: (budget: Budget, list: List, depth: number) =>
        new List(flattened(budget, list, depth)),
      worst: ({ size }, depth) =>
        Math.min(UNBOUNDED, MAKING + size.most * numberOr(depth, UNBOUNDED)),
      size: sameSize,
    },
    'lists.range(int): list(int)': {
      spend: range,
      cost: () => MAKING,
      worst: (size) => Math.min(UNBOUNDED, MAKING + numberOr(size, UNBOUNDED)),
      size: (size) => exactly(numberOr(size, UNBOUNDED)),
    },
  }),
};
