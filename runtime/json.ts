// JSON values: telling objects apart, fields whose names come from users, and JSON merge patch.

import { orUndefined } from './errors.ts';

/** Undefined for text that is not JSON. */
export const parseJson = (text: string): unknown => orUndefined(() => JSON.parse(text));

/** True for a JSON object, but not for null or an array. */
export const isObject = (value: unknown): value is Record<string, unknown> =>
  typeof value === 'object' && value !== null && !Array.isArray(value);

const PLAIN = { writable: true, enumerable: true, configurable: true };

/**
 * Sets a field, safely even for the name `__proto__`. Using defineProperty for all names would be correct too, but
 * slower.
 */
export function setOwnField(target: Record<string, unknown>, name: string, value: unknown): void {
  if (name !== '__proto__') target[name] = value;
  else Object.defineProperty(target, name, { ...PLAIN, value });
}

/** Undefined for fields that an object only inherits. */
export const ownField = (object: Readonly<Record<string, unknown>>, name: string): unknown =>
  Object.hasOwn(object, name) ? object[name] : undefined;

/** JSON merge patch (RFC 7396): null removes, objects merge, and all else replaces. Neither argument is changed. */
export function mergePatch(target: unknown, patch: unknown): unknown {
  if (!isObject(patch)) return patch;
  const result = isObject(target) ? { ...target } : {};
  for (const [key, value] of Object.entries(patch)) {
    if (value === null) delete result[key];
    else setOwnField(result, key, mergePatch(ownField(result, key), value));
  }
  return result;
}
