// JSON with sorted keys, so that equal values have equal text.

import { ownField, setOwnField } from '../../../runtime/index.ts';

/** Two values have the same text exactly when they are equal; undefined members are ignored. */
export function canonicalJson(value: unknown): string {
  return JSON.stringify(value, (_key, member: unknown) => {
    if (typeof member !== 'object' || member === null || Array.isArray(member)) return member;
    const sorted = Object.entries(member).sort(([a], [b]) => (a < b ? -1 : 1));
    return Object.fromEntries(sorted);
  });
}

/** A copy whose keys are in the order of `canonicalJson`. */
export const sortedJson = <T>(value: T): T => JSON.parse(canonicalJson(value)) as T;

/** Whether two JSON values are equal, regardless of the order of their keys. Undefined members do not count. */
export function sameJson(a: unknown, b: unknown): boolean {
  if (a === b) return true;
  if (typeof a !== 'object' || typeof b !== 'object' || a === null || b === null) return false;
  if (Array.isArray(a) || Array.isArray(b)) {
    const areLists = Array.isArray(a) && Array.isArray(b) && a.length === b.length;
    return areLists && a.every((one, index) => sameJson(one, b[index]));
  }
  const one = a as Record<string, unknown>;
  const other = b as Record<string, unknown>;
  return (
    Object.keys(one).every((key) => sameJson(one[key], ownField(other, key))) &&
    Object.keys(other).every((key) => other[key] === undefined || Object.hasOwn(one, key))
  );
}

/** A deep copy of a JSON value. It shares strings, and is several times faster than `structuredClone`. */
export function cloneJson<T>(value: T): T {
  if (typeof value !== 'object' || value === null) return value;
  if (Array.isArray(value)) return value.map(cloneJson) as T;
  const fields = value as Readonly<Record<string, unknown>>;
  const copy: Record<string, unknown> = {};
  for (const name of Object.keys(fields)) setOwnField(copy, name, cloneJson(fields[name]));
  return copy as T;
}
