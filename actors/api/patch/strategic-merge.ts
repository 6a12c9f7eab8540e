// Strategic merge patch: lists of objects merge by key, with directives to delete, replace, order and retain.

import { isObject } from '../../../runtime/index.ts';
import type { JsonObject } from '../request/json-object.ts';
import { badRequest } from '../status.ts';
import { orderElements, type Identity } from './list-order.ts';
import type { PatchSchema } from './patch-schema.ts';
import { createSpend, type Spend } from './patch-work.ts';

const DIRECTIVE = '$patch';
const RETAIN_KEYS = '$retainKeys';
const DELETE_FROM = '$deleteFromPrimitiveList/';
const ORDER_OF = '$setElementOrder/';

/** The cost in steps of each item of a list that is merged and sorted. */
const MERGE_STEPS = 3;

const isDirective = (key: string): boolean =>
  key === DIRECTIVE ||
  key === RETAIN_KEYS ||
  key.startsWith(DELETE_FROM) ||
  key.startsWith(ORDER_OF);

/** How an element is identified in a list: by `mergeKey`, or by its value if the list has no merge key. */
const identityBy =
  (mergeKey: string | undefined): Identity =>
  (element) =>
    mergeKey === undefined || !isObject(element) ? element : element[mergeKey];

function listOf(value: unknown, key: string): readonly unknown[] {
  if (!Array.isArray(value)) throw badRequest(`invalid patch: ${key} must be a list`);
  return value as readonly unknown[];
}

/** The value that a patch creates for a missing field: the patch's value without nulls and directives. */
function settle(value: unknown): unknown {
  if (Array.isArray(value)) {
    return value
      .filter((element) => !(isObject(element) && element[DIRECTIVE] === 'delete'))
      .map(settle);
  }
  if (!isObject(value)) return value;
  const retained = Object.entries(value).filter(
    ([key, child]) => child !== null && !isDirective(key),
  );
  return Object.fromEntries(retained.map(([key, child]) => [key, settle(child)]));
}

/** Keeps only the fields in $retainKeys. */
function retained(target: JsonObject, patch: JsonObject): JsonObject {
  if (!Object.hasOwn(patch, RETAIN_KEYS)) return target;
  const keys = new Set(listOf(patch[RETAIN_KEYS], RETAIN_KEYS));
  const unlisted = Object.keys(patch).find(
    (key) => patch[key] !== null && !isDirective(key) && !keys.has(key),
  );
  if (unlisted !== undefined) {
    throw badRequest(`invalid patch: ${RETAIN_KEYS} does not list ${JSON.stringify(unlisted)}`);
  }
  return Object.fromEntries(Object.entries(target).filter(([key]) => keys.has(key)));
}

/** Removes the elements with {$patch: delete}, and says whether {$patch: replace} asks for a new list. */
function listDirectives(
  target: readonly unknown[],
  patch: readonly unknown[],
  mergeKey: string,
): { readonly target: readonly unknown[]; readonly patch: readonly unknown[] } {
  const identity = identityBy(mergeKey);
  const plain: unknown[] = [];
  const deleted = new Set<unknown>();
  let replaces = false;
  for (const element of patch) {
    const directive = isObject(element) ? element[DIRECTIVE] : undefined;
    if (directive === undefined) plain.push(element);
    else if (directive === 'replace') replaces = true;
    else if (directive === 'delete') {
      if (identity(element) === undefined) {
        throw badRequest(`invalid patch: {"$patch":"delete"} needs the merge key ${mergeKey}`);
      }
      deleted.add(identity(element));
    } else if (directive === 'merge') plain.push(settleDirective(element as JsonObject));
    else throw badRequest(`invalid patch: unknown $patch ${JSON.stringify(directive)} in a list`);
  }
  if (replaces) return { target: [], patch: plain };
  return { target: target.filter((element) => !deleted.has(identity(element))), patch: plain };
}

function settleDirective(element: JsonObject): JsonObject {
  return Object.fromEntries(Object.entries(element).filter(([key]) => key !== DIRECTIVE));
}

function mergeObjects(
  target: readonly unknown[],
  patch: readonly unknown[],
  mergeKey: string,
  items: PatchSchema | undefined,
  spend: Spend,
): readonly unknown[] {
  const merged = [...target];
  const identity = identityBy(mergeKey);
  const positions = new Map(merged.map((element, index) => [identity(element), index]));
  for (const element of patch) {
    if (!isObject(element)) throw badRequest('invalid patch: the list must hold objects');
    const id = element[mergeKey];
    if (id === undefined || id === null) {
      throw badRequest(
        `invalid patch: an element ${JSON.stringify(element).slice(0, 120)} ` +
          `does not contain the merge key: ${mergeKey}`,
      );
    }
    const at = positions.get(id);
    if (at === undefined) {
      positions.set(id, merged.length);
      merged.push(settle(element));
    } else merged[at] = mergeMap(merged[at], element, items, spend);
  }
  return merged;
}

/** Merges a list by the rules of its type; `order` is the value of $setElementOrder. */
function mergeList(
  known: unknown,
  given: readonly unknown[],
  schema: PatchSchema,
  order: readonly unknown[] | undefined,
  spend: Spend,
): unknown[] {
  const mergeKey = schema.mergeKey;
  const before: readonly unknown[] = Array.isArray(known) ? known : [];
  spend(before.length * MERGE_STEPS);
  if (mergeKey === undefined) {
    return orderElements(
      [...new Set([...before, ...given])],
      order ?? given,
      before,
      identityBy(undefined),
    );
  }
  const { target, patch } = listDirectives(before, given, mergeKey);
  // There is no old list to merge with. Validation later checks whether the elements are unique.
  if (!Array.isArray(known)) return patch.map(settle);
  const merged = mergeObjects(target, patch, mergeKey, schema.items?.(), spend);
  return orderElements(merged, order ?? patch, before, identityBy(mergeKey));
}

/** The value of a field after the patch; undefined when it is removed. */
function mergeField(
  before: unknown,
  given: unknown,
  schema: PatchSchema | undefined,
  order: readonly unknown[] | undefined,
  spend: Spend,
): unknown {
  if (given === null) return undefined;
  const strategies = schema?.strategies ?? [];
  if (isObject(given)) {
    if (strategies.includes('replace') && !strategies.includes('retainKeys')) return settle(given);
    return mergeMap(before, given, schema, spend);
  }
  if (Array.isArray(given) && schema !== undefined && strategies.includes('merge')) {
    return mergeList(before, given, schema, order, spend);
  }
  return settle(given);
}

/** Applies the $deleteFromPrimitiveList directives, which come first. */
function withoutDeleted(target: JsonObject, patch: JsonObject, spend: Spend): Map<string, unknown> {
  const result = new Map(Object.entries(target));
  for (const [key, value] of Object.entries(patch)) {
    if (!key.startsWith(DELETE_FROM)) continue;
    const field = key.slice(DELETE_FROM.length);
    const dropped = new Set(listOf(value, key));
    const before = result.get(field);
    if (Array.isArray(before)) {
      spend(before.length);
      result.set(
        field,
        before.filter((element) => !dropped.has(element)),
      );
    }
  }
  return result;
}

function mergeMap(
  target: unknown,
  patch: JsonObject,
  schema: PatchSchema | undefined,
  spend: Spend,
): JsonObject {
  const directive = patch[DIRECTIVE];
  if (directive === 'replace') return settle(patch) as JsonObject;
  if (directive === 'delete') return {};
  if (directive !== undefined && directive !== 'merge') {
    throw badRequest(`invalid patch: unknown $patch ${JSON.stringify(directive)}`);
  }
  const before = isObject(target) ? target : {};
  spend(Object.keys(before).length);
  const result = withoutDeleted(retained(before, patch), patch, spend);
  const orders = new Map<string, readonly unknown[]>();
  for (const [key, value] of Object.entries(patch)) {
    if (!key.startsWith(ORDER_OF)) continue;
    orders.set(key.slice(ORDER_OF.length), listOf(value, key));
  }
  const fields = new Set([
    ...Object.keys(patch).filter((key) => !isDirective(key)),
    ...orders.keys(),
  ]);
  for (const key of fields) {
    const isGiven = Object.hasOwn(patch, key);
    if (!isGiven && !Array.isArray(result.get(key))) continue;
    // A $setElementOrder directive without a list in the patch only changes the order.
    const given = isGiven ? patch[key] : [];
    const merged = mergeField(result.get(key), given, schema?.field(key), orders.get(key), spend);
    if (merged === undefined) result.delete(key);
    else result.set(key, merged);
  }
  return Object.fromEntries(result);
}

/** Merges the patch into the target by the rules of the schema. Neither is changed. Throws 400 for a malformed patch. */
export function strategicMerge(
  target: JsonObject,
  patch: unknown,
  schema: PatchSchema | undefined,
): JsonObject {
  if (!isObject(patch)) throw badRequest('a strategic merge patch must be an object');
  return mergeMap(target, patch, schema, createSpend());
}
