// Merges an applied configuration into an object, and removes fields from one.

import { isObject, ownField, setOwnField } from '../../../../runtime/index.ts';
import type { JsonObject } from '../../request/json-object.ts';
import { fieldElement, type FieldSet } from './field-set.ts';
import {
  isListForm,
  isObjectForm,
  itemElement,
  itemsByElement,
  LEAF_TYPE,
  typeFor,
  type FieldType,
} from './field-type.ts';

/** Merges the applied configuration into the object. Neither is changed; parts are shared. */
export function mergeWanted(live: unknown, wanted: unknown, given: FieldType): unknown {
  const type = typeFor(given, live, wanted);
  if (wanted === undefined) return live;
  // An empty object or keyed list in the configuration changes nothing.
  if (wanted === null && live !== undefined && (isObjectForm(type) || isListForm(type)))
    return live;
  if (isListForm(type) && Array.isArray(live) && Array.isArray(wanted)) {
    return mergeItems(live, wanted, type);
  }
  if (!isObjectForm(type) || !isObject(live) || !isObject(wanted)) return wanted;
  const merged = new Map(Object.entries(live));
  for (const [name, value] of Object.entries(wanted)) {
    merged.set(name, mergeWanted(ownField(live, name), value, type.field(name) ?? LEAF_TYPE));
  }
  return Object.fromEntries(merged);
}

const elementOf = (type: FieldType, item: unknown): string => {
  const found = itemElement(type, item);
  return 'element' in found ? found.element : '';
};

/**
 * Applied items keep the order of the configuration. Every other item stays in front of the items that followed it
 * before.
 */
function mergeItems(
  live: readonly unknown[],
  wanted: readonly unknown[],
  type: FieldType,
): unknown[] {
  const before = itemsByElement(type, live);
  const wants = new Set(wanted.map((item) => elementOf(type, item)));
  const shared = [...wants].filter((element) => before.has(element));
  const elements = live.map((item) => elementOf(type, item));
  const merged: unknown[] = [];
  let at = 0;
  let nextShared = 0;
  const takeOthers = (until: string | undefined): void => {
    for (; at < live.length; at++) {
      const element = elements[at]!;
      if (!wants.has(element)) merged.push(live[at]);
      else if (element === until) return;
    }
  };
  for (const item of wanted) {
    const element = elementOf(type, item);
    takeOthers(shared[nextShared]);
    if (shared[nextShared] === element) nextShared++;
    const same = before.get(element) ?? [];
    const isOne = same.length === 1 && type.form === 'keyed';
    merged.push(isOne ? mergeWanted(same[0], item, type.items()) : item);
  }
  takeOthers(undefined);
  return merged;
}

/** Removes the fields of the set and everything below them. Undefined when nothing is left. */
export function withoutFields(value: unknown, set: FieldSet, given: FieldType): unknown {
  const type = typeFor(given, value);
  if (set.children.size === 0) return value;
  if (isListForm(type) && Array.isArray(value)) {
    const items = value.flatMap((item: unknown) => {
      const child = set.children.get(elementOf(type, item));
      if (child === undefined) return [item];
      return child.member ? [] : [withoutFields(item, child, type.items())];
    });
    return items.length === 0 ? undefined : items;
  }
  if (!isObjectForm(type) || !isObject(value)) return value;
  const retained: JsonObject = {};
  for (const [name, inner] of Object.entries(value)) {
    const child = set.children.get(fieldElement(name));
    if (child?.member === true) continue;
    const left =
      child === undefined ? inner : withoutFields(inner, child, type.field(name) ?? LEAF_TYPE);
    if (left !== undefined) setOwnField(retained, name, left);
  }
  return Object.keys(retained).length === 0 ? undefined : retained;
}
