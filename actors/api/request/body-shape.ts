// Limits on the shape of a body or an object. Processing cost depends far more on the number of values than on bytes.

import { badRequest, tooLarge, type StatusError } from '../status.ts';
import { endOfString } from './duplicate-fields.ts';

export interface Shape {
  /** All list items and fields together. */
  readonly values: number;
  /**
   * The list items that are objects, such as containers. Each such item has its own defaults, validation and field
   * owner.
   */
  readonly listedObjects: number;
  /** The keys of the largest map. */
  readonly keys: number;
  /** The total length of the keys on the path to one value. Errors and managedFields repeat the path for each value. */
  readonly pathLength: number;
}

/** A CustomResourceDefinition of the maximum object size, 1.5 MiB, has about half as many values as allowed here. */
export const SHAPE_LIMITS: Shape = {
  values: 200_000,
  listedObjects: 20_000,
  keys: 20_000,
  pathLength: 16_384,
};

/** The deepest nesting; objects of the API are less deep. */
const DEPTH_LIMIT = 64;
/** A stored object repeats its fields some levels further down, in managedFields. */
export const PATCHED_DEPTH_LIMIT = 2 * DEPTH_LIMIT;

export const UNLIMITED: Shape = {
  values: Infinity,
  listedObjects: Infinity,
  keys: Infinity,
  pathLength: Infinity,
};

export const tooManyValues = (what: string, limit: number): StatusError =>
  tooLarge(`${what} has more than ${limit} values (list items and fields together)`);

const tooManyKeys = (what: string, limit: number): StatusError =>
  tooLarge(`${what} has a map with more than ${limit} keys`);

const tooDeep = (what: string, limit: number): StatusError =>
  badRequest(`${what} is nested more than ${limit} levels deep`);

/** Measures a value. Throws 400 or 413 as soon as it exceeds a limit; `what` names it in the message. */
export function checkShape(
  root: unknown,
  what: string,
  limits: Shape,
  depthLimit = DEPTH_LIMIT,
): Shape {
  const found = { values: 0, listedObjects: 0, keys: 0, pathLength: 0 };
  const visit = (value: unknown, depth: number, pathLength: number): void => {
    if (pathLength > limits.pathLength) {
      throw tooLarge(`${what} has a field path of more than ${limits.pathLength} characters`);
    }
    found.pathLength = Math.max(found.pathLength, pathLength);
    if (typeof value !== 'object' || value === null) return;
    if (depth >= depthLimit) throw tooDeep(what, depthLimit);
    const keys = Array.isArray(value) ? undefined : Object.keys(value);
    found.values += (keys ?? (value as unknown[])).length;
    if (found.values > limits.values) throw tooManyValues(what, limits.values);
    if (keys === undefined) {
      for (const item of value as unknown[]) {
        // In a list of objects, null stands for an empty one.
        if (
          typeof item === 'object' &&
          !Array.isArray(item) &&
          ++found.listedObjects > limits.listedObjects
        ) {
          throw tooLarge(`${what} has more than ${limits.listedObjects} objects in its lists`);
        }
        visit(item, depth + 1, pathLength);
      }
      return;
    }
    if (keys.length > limits.keys) throw tooManyKeys(what, limits.keys);
    found.keys = Math.max(found.keys, keys.length);
    const fields = value as Readonly<Record<string, unknown>>;
    for (const key of keys) visit(fields[key], depth + 1, pathLength + key.length);
  };
  visit(root, 0, 0);
  return found;
}

/** How much one write may add to a stored object that already exceeds the usual limits. */
const SLACK = 1_000;

/** The limits for changing a stored object. An object that already exceeds the usual limits can still be written. */
export function limitsAround(stored: unknown): Shape {
  const { values, listedObjects, keys, pathLength } = checkShape(
    stored,
    'the object',
    UNLIMITED,
    Infinity,
  );
  return {
    values: Math.max(SHAPE_LIMITS.values, values + SLACK),
    listedObjects: Math.max(SHAPE_LIMITS.listedObjects, listedObjects + SLACK),
    keys: Math.max(SHAPE_LIMITS.keys, keys + SLACK),
    pathLength: Math.max(SHAPE_LIMITS.pathLength, pathLength),
  };
}

const SPACE = 0x20;
const QUOTE = 0x22;
const COMMA = 0x2c;
const COLON = 0x3a;
const OPEN_LIST = 0x5b;
const CLOSE_LIST = 0x5d;
const OPEN_MAP = 0x7b;
const CLOSE_MAP = 0x7d;

/** Counts the values of a JSON text before parsing allocates them. Throws 413 for too many values or keys. */
export function checkJsonText(text: string, limits: Shape): number {
  const keys: number[] = [];
  // The outermost value does not count, but further documents do.
  let values = -1;
  let isFirst = false;
  for (let at = 0; at < text.length; at++) {
    const code = text.charCodeAt(at);
    if (code <= SPACE) continue;
    const isClosing = code === CLOSE_LIST || code === CLOSE_MAP;
    const isOpening = code === OPEN_LIST || code === OPEN_MAP;
    const isDocument = isOpening && keys.length === 0;
    if (code === COMMA || (isFirst && !isClosing) || isDocument) values++;
    if (values > limits.values) throw tooManyValues('the body', limits.values);
    isFirst = isOpening;
    if (isOpening && keys.length >= PATCHED_DEPTH_LIMIT) throw tooDeep('the body', DEPTH_LIMIT);
    if (isOpening) keys.push(0);
    else if (isClosing) keys.pop();
    else if (code === QUOTE) at = endOfString(text, at) - 1;
    else if (code === COLON && keys.length > 0 && ++keys[keys.length - 1]! > limits.keys) {
      throw tooManyKeys('the body', limits.keys);
    }
  }
  return Math.max(0, values);
}
