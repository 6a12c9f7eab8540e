// Sets of an object's fields: a tree of path elements, with the encoding FieldsV1 of Kubernetes.
//
//   element   f:NAME a field or map key, k:{JSON} an item by its keys, v:JSON an item by its value, i:N by its place
//   member    the path that ends here is in the set; FieldsV1 says so with "." where there is more below

import { parseJson } from '../../../../runtime/index.ts';
import { memoized } from '../../../values/bounded-cache.ts';

/** Immutable, so parts can be shared. */
export interface FieldSet {
  readonly member: boolean;
  readonly children: ReadonlyMap<string, FieldSet>;
}

/** Kubernetes' FieldsV1 as JSON. */
export interface FieldsV1 {
  readonly [element: string]: FieldsV1;
}

/** The deepest path; objects of the API are far less deep. */
const DEPTH_LIMIT = 64;

const NO_CHILDREN: ReadonlyMap<string, FieldSet> = new Map();

export const EMPTY: FieldSet = { member: false, children: NO_CHILDREN };

/** A set with only the empty path: the entry for a leaf below its parent. */
export const LEAF: FieldSet = { member: true, children: NO_CHILDREN };

export const isEmpty = (set: FieldSet): boolean => !set.member && set.children.size === 0;

/** Makes a set without empty branches. */
export function fieldSet(member: boolean, children: ReadonlyMap<string, FieldSet>): FieldSet {
  if (children.size > 0) return { member, children };
  return member ? LEAF : EMPTY;
}

/** The paths that are in any of the sets. Each set is read once, however many there are. */
export function unionOf(sets: readonly FieldSet[]): FieldSet {
  const some = [...new Set(sets)].filter((set) => !isEmpty(set));
  if (some.length <= 1) return some[0] ?? EMPTY;
  return joined(
    some.some(({ member }) => member),
    some.map(({ children }) => children),
  );
}

/** A set with these children. Several children may have the same path element. */
function joined(
  member: boolean,
  parts: readonly Iterable<readonly [string, FieldSet]>[],
): FieldSet {
  const children = new Map<string, FieldSet>();
  let shared: Map<string, FieldSet[]> | undefined;
  for (const part of parts) {
    for (const [element, child] of part) {
      const first = children.get(element);
      if (first === undefined) children.set(element, child);
      else if (shared?.has(element) === true) shared.get(element)!.push(child);
      else (shared ??= new Map<string, FieldSet[]>()).set(element, [first, child]);
    }
  }
  for (const [element, sets] of shared ?? []) children.set(element, unionOf(sets));
  return fieldSet(member, children);
}

/** The paths that are in either set. */
export const union = (left: FieldSet, right: FieldSet): FieldSet => unionOf([left, right]);

/** The paths of `left` that are not in `right`; paths below a removed one stay. */
export function difference(left: FieldSet, right: FieldSet): FieldSet {
  if (isEmpty(left) || isEmpty(right)) return left;
  if (left === right) return EMPTY;
  const children = new Map<string, FieldSet>();
  for (const [element, child] of left.children) {
    const other = right.children.get(element);
    const rest = other === undefined ? child : difference(child, other);
    if (!isEmpty(rest)) children.set(element, rest);
  }
  return fieldSet(left.member && !right.member, children);
}

/** The paths that are in both sets. */
export function intersection(left: FieldSet, right: FieldSet): FieldSet {
  if (left === right) return left;
  const children = new Map<string, FieldSet>();
  for (const [element, child] of left.children) {
    const other = right.children.get(element);
    const shared = other === undefined ? EMPTY : intersection(child, other);
    if (!isEmpty(shared)) children.set(element, shared);
  }
  return fieldSet(left.member && right.member, children);
}

export function equalSets(left: FieldSet, right: FieldSet): boolean {
  if (left === right) return true;
  if (left.member !== right.member || left.children.size !== right.children.size) return false;
  for (const [element, child] of left.children) {
    const other = right.children.get(element);
    if (other === undefined || !equalSets(child, other)) return false;
  }
  return true;
}

/** Builds a set by adding single paths. */
export interface FieldSetDraft {
  readonly insert: (path: readonly string[]) => void;
  readonly done: () => FieldSet;
}

export function draftFieldSet(): FieldSetDraft {
  interface Draft {
    member: boolean;
    readonly children: Map<string, Draft>;
  }
  const root: Draft = { member: false, children: new Map() };
  return {
    insert: (path) => {
      let at = root;
      for (const element of path) {
        const known = at.children.get(element);
        const next = known ?? { member: false, children: new Map<string, Draft>() };
        if (known === undefined) at.children.set(element, next);
        at = next;
      }
      at.member = true;
    },
    done: () => root,
  };
}

/** The number of paths in the set. */
export const sizeOf = ({ member, children }: FieldSet): number =>
  [...children.values()].reduce((sum, child) => sum + sizeOf(child), Number(member));

/** The first `limit` paths of the set, in the order of FieldsV1. */
export function pathsOf(set: FieldSet, limit = Infinity): string[][] {
  const paths: string[][] = [];
  const visit = (at: FieldSet, path: string[]): void => {
    if (paths.length >= limit) return;
    if (at.member) paths.push(path);
    for (const element of sortedElements(at)) visit(at.children.get(element)!, [...path, element]);
  };
  visit(set, []);
  return paths;
}

/** Fields are sorted before keys, values and indexes. */
const RANK = 'fkvi';

function inOrder(left: string, right: string): number {
  if (left[0] !== right[0]) return RANK.indexOf(left[0]!) - RANK.indexOf(right[0]!);
  return left < right ? -1 : 1;
}

const sortedElements = ({ children }: FieldSet): string[] => [...children.keys()].sort(inOrder);

export function toFieldsV1(set: FieldSet): FieldsV1 {
  const fields: Record<string, FieldsV1> = {};
  if (set.children.size === 0) return fields;
  if (set.member) fields['.'] = {};
  for (const element of sortedElements(set)) {
    fields[element] = toFieldsV1(set.children.get(element)!);
  }
  return fields;
}

/** Undefined when it is not valid FieldsV1. */
export function fromFieldsV1(fields: unknown): FieldSet | undefined {
  return read(fields, 0, false);
}

function read(fields: unknown, depth: number, mayEnd: boolean): FieldSet | undefined {
  if (typeof fields !== 'object' || fields === null || Array.isArray(fields)) return undefined;
  if (depth > DEPTH_LIMIT) return undefined;
  const keys = Object.keys(fields);
  if (keys.length === 0) return mayEnd ? LEAF : EMPTY;
  let member = false;
  const children: (readonly [string, FieldSet])[] = [];
  for (const key of keys) {
    if (key === '.') {
      member = true;
      continue;
    }
    const element = key.startsWith('f:') ? key : canonicalElement(key);
    const child = read((fields as FieldsV1)[key], depth + 1, true);
    if (element === undefined || child === undefined) return undefined;
    children.push([element, child]);
  }
  return joined(member, [children]);
}

/**
 * The canonical form of a path element; undefined if invalid. Cached, since objects of a kind share their path
 * elements.
 */
const canonicalElement = memoized((key: string): string | undefined => {
  const rest = key.slice(2);
  switch (key.slice(0, 2)) {
    case 'i:':
      return /^\d{1,9}$/.test(rest) ? key : undefined;
    case 'k:': {
      const keys = parseJson(rest);
      if (typeof keys !== 'object' || keys === null || Array.isArray(keys)) return undefined;
      return keyElement(Object.entries(keys));
    }
    case 'v:': {
      const value = parseJson(rest);
      return value === undefined ? undefined : valueElement(value);
    }
    default:
      return undefined;
  }
});

/** Cached, since a new string must be hashed before it can be a key. */
export const fieldElement = memoized((name: string): string => `f:${name}`);

export const valueElement = (value: unknown): string => `v:${JSON.stringify(value)}`;

/** The path element of a list item, made from its key fields. */
export function keyElement(keys: readonly (readonly [string, unknown])[]): string {
  const sorted = keys.length < 2 ? keys : [...keys].sort(([a], [b]) => (a < b ? -1 : 1));
  const entries = sorted.map(([name, value]) => `${JSON.stringify(name)}:${JSON.stringify(value)}`);
  return `k:{${entries.join()}}`;
}

/** A path as text for people: `.spec.containers[name="web"].image`. */
export const pathText = (path: readonly string[]): string => path.map(elementText).join('');

export function elementText(element: string): string {
  const rest = element.slice(2);
  switch (element[0]) {
    case 'f':
      return `.${rest}`;
    case 'k': {
      const keys = Object.entries(JSON.parse(rest) as Record<string, unknown>);
      return `[${keys.map(([name, value]) => `${name}=${JSON.stringify(value)}`).join(',')}]`;
    }
    case 'v':
      return `[=${rest}]`;
    default:
      return `[${rest}]`;
  }
}
