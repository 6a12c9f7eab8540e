// Equality and ordering of CEL values.

import type { Budget } from './budget.ts';
import { compareTexts } from './characters.ts';
import { FIELD_COST, ITEM_COST } from './cost/prices.ts';
import { noSuchOverload } from './expression-error.ts';
import { JsonList, JsonObject } from './json-values.ts';
import {
  Double,
  Duration,
  List,
  MapValue,
  OpaqueValue,
  Optional,
  Timestamp,
  TypeValue,
  Uint,
  type Value,
} from './values.ts';

/**
 * Converts numbers of any type for comparison. Two integers are compared exactly; if one is a double, both become
 * doubles, as in Go.
 */
function numbersOf(
  one: Value,
  two: Value,
): readonly [number | bigint, number | bigint] | undefined {
  const first = numeric(one);
  const second = numeric(two);
  if (first === undefined || second === undefined) return undefined;
  const isExact = !(one instanceof Double) && !(two instanceof Double);
  return isExact ? [first, second] : [Number(first), Number(second)];
}

function numeric(value: Value): number | bigint | undefined {
  if (typeof value === 'number' || typeof value === 'bigint') return value;
  return value instanceof Double || value instanceof Uint ? value.value : undefined;
}

/** Values of different types are not equal, but numbers are compared by numeric value. */
export function areEqual(budget: Budget, one: Value, two: Value): boolean {
  if (one === two) return true;
  if (typeof one !== 'object' && typeof two !== 'object') {
    // Loose equality, so that a `number` and a `bigint` can be compared.
    // oxlint-disable-next-line eqeqeq
    return typeof one !== 'string' && typeof one !== 'boolean' && one == two;
  }
  if (one === null || two === null) return false;
  if (one instanceof List) return two instanceof List && areSameLists(one, two, budget);
  if (one instanceof MapValue) return two instanceof MapValue && areSameMaps(one, two, budget);
  const numbers = numbersOf(one, two);
  // oxlint-disable-next-line eqeqeq
  if (numbers !== undefined) return numbers[0] == numbers[1];
  if (one instanceof Uint8Array) {
    return two instanceof Uint8Array && Buffer.compare(one, two) === 0;
  }
  if (one instanceof Timestamp) return two instanceof Timestamp && one.nanos === two.nanos;
  if (one instanceof Duration) return two instanceof Duration && one.nanos === two.nanos;
  if (one instanceof TypeValue) return two instanceof TypeValue && one.name === two.name;
  if (one instanceof OpaqueValue) {
    return two instanceof OpaqueValue && one.typeName === two.typeName && one.equals(two);
  }
  if (!(one instanceof Optional) || !(two instanceof Optional)) return false;
  if (one.value === undefined || two.value === undefined) return one.value === two.value;
  return areEqual(budget, one.value, two.value);
}

function areSameLists(one: List, two: List, budget: Budget): boolean {
  if (one.size !== two.size) return false;
  const merge = one instanceof JsonList ? one.type.merge : undefined;
  if (merge === 'set' || merge === 'map') return areSameSets(one, two, budget);
  for (let i = 0; i < one.size; i++) {
    budget.spend(ITEM_COST);
    if (!areEqual(budget, one.at(i), two.at(i))) return false;
  }
  return true;
}

function areSameSets(one: List, two: List, budget: Budget): boolean {
  const ones = one.toArray();
  const twos = two.toArray();
  const isIn = (value: Value, others: readonly Value[]): boolean =>
    others.some((other) => {
      budget.spend(ITEM_COST);
      return areEqual(budget, value, other);
    });
  // Equal sets usually have the same order, so the item at the same index is tried first.
  return ones.every((value, i) => areEqual(budget, value, twos[i]!) || isIn(value, twos));
}

function areSameMaps(one: MapValue, two: MapValue, budget: Budget): boolean {
  if (one instanceof JsonObject && two instanceof JsonObject) {
    return areSameObjects(one, two, budget);
  }
  if (one.size !== two.size) return false;
  return one.keys().every((key) => {
    budget.spend(FIELD_COST);
    const first = one.find(key);
    const second = two.find(key);
    if (first === undefined || second === undefined) return first === second;
    return areEqual(budget, first, second);
  });
}

/** Fields that are hidden from CEL expressions are compared too. */
function areSameObjects(one: JsonObject, two: JsonObject, budget: Budget): boolean {
  if (one.json === two.json) return true;
  const names = Object.keys(one.json);
  budget.spend((1 + names.length) * FIELD_COST);
  if (names.length !== two.size) return false;
  return names.every(
    (name) =>
      Object.hasOwn(two.json, name) &&
      (one.json[name] === two.json[name] || areEqual(budget, one.part(name), two.part(name))),
  );
}

const sign = (one: number | bigint, two: number | bigint): number =>
  one < two ? -1 : one > two ? 1 : one >= two ? 0 : Number.NaN;

/** Negative if `one` comes first, `NaN` if neither does. Throws for values that have no order. */
export function compareValues(one: Value, two: Value): number {
  if (typeof one === 'number' && typeof two === 'number') return one - two;
  if (typeof one === 'string' && typeof two === 'string') return compareTexts(one, two);
  if (typeof one === 'boolean' && typeof two === 'boolean') return Number(one) - Number(two);
  const numbers = numbersOf(one, two);
  if (numbers !== undefined) return sign(...numbers);
  if (one instanceof Timestamp && two instanceof Timestamp) return sign(one.nanos, two.nanos);
  if (one instanceof Duration && two instanceof Duration) return sign(one.nanos, two.nanos);
  if (one instanceof Uint8Array && two instanceof Uint8Array) return Buffer.compare(one, two);
  throw noSuchOverload();
}
