// Compares two states of an object, and returns the differences as sets of fields.

import { isObject, ownField } from '../../../../runtime/index.ts';
import { sameValue } from '../../../kinds/rules/field-rules.ts';
import { sameJson } from '../../../kinds/values/canonical-json.ts';
import { draftFieldSet, fieldElement, isEmpty } from './field-set.ts';
import type { FieldSet, FieldSetDraft } from './field-set.ts';
import { isListForm, isObjectForm, itemsByElement, LEAF_TYPE, typeFor } from './field-type.ts';
import type { FieldType } from './field-type.ts';

export interface Comparison {
  readonly added: FieldSet;
  readonly modified: FieldSet;
  readonly removed: FieldSet;
}

interface Walk {
  readonly added: FieldSetDraft;
  readonly modified: FieldSetDraft;
  readonly removed: FieldSetDraft;
  /** The path of the value that is being compared. */
  readonly path: string[];
}

/**
 * Compares `old` with `next`. When a value is added or removed, its parents count as well if they are added or removed
 * with it.
 */
export function compare(old: unknown, next: unknown, type: FieldType): Comparison {
  const walk: Walk = {
    added: draftFieldSet(),
    modified: draftFieldSet(),
    removed: draftFieldSet(),
    path: [],
  };
  compareAt(walk, old, next, type);
  return { added: walk.added.done(), modified: walk.modified.done(), removed: walk.removed.done() };
}

export const isSame = ({ added, modified, removed }: Comparison): boolean =>
  isEmpty(added) && isEmpty(modified) && isEmpty(removed);

function compareAt(walk: Walk, old: unknown, next: unknown, given: FieldType): void {
  if ((old === undefined && next === undefined) || old === next) return;
  const type = typeFor(given, old, next);
  if (isLeafFor(old, next, type)) return compareLeaf(walk, old, next);
  if (isListForm(type)) compareItems(walk, listOf(old), listOf(next), type);
  else compareFields(walk, objectOf(old), objectOf(next), type);
  if (type.alwaysThere) return;
  if (old === undefined) walk.added.insert(walk.path);
  else if (next === undefined) walk.removed.insert(walk.path);
}

const listOf = (value: unknown): readonly unknown[] => (Array.isArray(value) ? value : []);
const objectOf = (value: unknown): Readonly<Record<string, unknown>> =>
  isObject(value) ? value : {};

/**
 * Whether both values are compared as a whole: atomic types, and empty values, so that adding or removing an empty
 * value is noticed.
 */
function isLeafFor(old: unknown, next: unknown, type: FieldType): boolean {
  if (isListForm(type)) return listOf(old).length === 0 && listOf(next).length === 0;
  if (!isObjectForm(type)) return true;
  return Object.keys(objectOf(old)).length === 0 && Object.keys(objectOf(next)).length === 0;
}

function compareLeaf(walk: Walk, old: unknown, next: unknown): void {
  if (old === undefined) walk.added.insert(walk.path);
  else if (next === undefined) walk.removed.insert(walk.path);
  else if (!sameValue(old, next)) walk.modified.insert(walk.path);
}

function compareFields(
  walk: Walk,
  old: Readonly<Record<string, unknown>>,
  next: Readonly<Record<string, unknown>>,
  type: FieldType,
): void {
  const compareField = (name: string, was: unknown, is: unknown): void => {
    if (was === is) return;
    walk.path.push(fieldElement(name));
    compareAt(walk, was, is, type.field(name) ?? LEAF_TYPE);
    walk.path.pop();
  };
  for (const name of Object.keys(old)) compareField(name, old[name], ownField(next, name));
  for (const name of Object.keys(next)) {
    if (!Object.hasOwn(old, name)) compareField(name, undefined, next[name]);
  }
}

function compareItems(
  walk: Walk,
  old: readonly unknown[],
  next: readonly unknown[],
  type: FieldType,
): void {
  // Most lists are unchanged, and building the path elements of their items costs more than comparing them.
  if (sameJson(old, next)) return;
  const before = itemsByElement(type, old);
  const after = itemsByElement(type, next);
  for (const element of new Set([...before.keys(), ...after.keys()])) {
    const [was = [], is = []] = [before.get(element), after.get(element)];
    walk.path.push(element);
    if (was.length <= 1 && is.length <= 1) compareAt(walk, was[0], is[0], type.items());
    else compareLeaf(walk, was.length === 0 ? undefined : was, is.length === 0 ? undefined : is);
    walk.path.pop();
  }
}
