// The set of fields that an applied configuration contains, which its manager then owns.

import { isObject } from '../../../../runtime/index.ts';
import { elementText, EMPTY, fieldSet, LEAF, type FieldSet } from './field-set.ts';
import {
  entriesByElement,
  isListForm,
  isObjectForm,
  itemElement,
  itemsByElement,
  LEAF_TYPE,
  typeFor,
  type FieldType,
} from './field-type.ts';

/** The leaves, items and empty objects in a value. */
export function fieldsOf(value: unknown, given: FieldType): FieldSet {
  const type = typeFor(given, value);
  if (isListForm(type)) return Array.isArray(value) ? fieldsOfItems(value, type) : EMPTY;
  if (!isObjectForm(type)) return LEAF;
  if (!isObject(value)) return EMPTY;
  const children = new Map<string, FieldSet>();
  for (const [element, name, inner] of entriesByElement(value)) {
    const child = fieldsOf(inner, type.field(name) ?? LEAF_TYPE);
    const isBare = inner === null || (isObject(inner) && Object.keys(inner).length === 0);
    const member = child.member || isBare || type.form === 'map';
    if (member || child.children.size > 0) children.set(element, fieldSet(member, child.children));
  }
  return fieldSet(false, children);
}

function fieldsOfItems(list: readonly unknown[], type: FieldType): FieldSet {
  const children = new Map<string, FieldSet>();
  for (const [element, items] of itemsByElement(type, list)) {
    // Items with the same path element can only be owned together.
    const inner =
      items.length === 1 && type.form === 'keyed' ? fieldsOf(items[0], type.items()) : LEAF;
    children.set(element, fieldSet(true, inner.children));
  }
  return fieldSet(false, children);
}

/** Adds the parent fields of the set's members to the set. */
export function withNamedFields(set: FieldSet, type: FieldType): FieldSet {
  if (set.children.size === 0) return set;
  const children = new Map<string, FieldSet>();
  for (const [element, child] of set.children) {
    const isField = element.startsWith('f:');
    const inner = isField ? type.field(element.slice(2)) : type.items();
    const isNamed = isField && type.form === 'struct' && inner !== undefined;
    const below = withNamedFields(child, inner ?? LEAF_TYPE);
    children.set(element, fieldSet(child.member || isNamed, below.children));
  }
  return fieldSet(set.member, children);
}

/** Why a list cannot be merged: an item lacks its keys, or two items have the same keys. */
export function listProblem(value: unknown, given: FieldType, path = ''): string | undefined {
  const type = typeFor(given, value);
  if (isListForm(type)) return Array.isArray(value) ? itemProblem(value, type, path) : undefined;
  if (!isObjectForm(type) || !isObject(value)) return undefined;
  for (const [name, inner] of Object.entries(value)) {
    const problem = listProblem(inner, type.field(name) ?? LEAF_TYPE, `${path}.${name}`);
    if (problem !== undefined) return problem;
  }
  return undefined;
}

function itemProblem(list: readonly unknown[], type: FieldType, path: string): string | undefined {
  const seen = new Set<string>();
  for (const [index, item] of list.entries()) {
    const found = itemElement(type, item);
    if ('problem' in found) return `${path}: element ${index}: ${found.problem}`;
    const { element } = found;
    if (seen.has(element)) return `${path}: duplicate entries for key ${elementText(element)}`;
    seen.add(element);
    const problem = listProblem(item, type.items(), `${path}[${index}]`);
    if (problem !== undefined) return problem;
  }
  return undefined;
}
