// Reads and rewrites YAML trees. Every step of reading a project works on them, so that values keep their lines.

import { isObject, type YamlNode } from '../../../runtime/index.ts';
import type { KeyPath } from '../project.ts';

export type Entry = readonly [string, YamlNode];

export const entriesOf = (node: YamlNode | undefined): Entry[] =>
  node?.value instanceof Map ? [...node.value] : [];

export const itemsOf = (node: YamlNode | undefined): YamlNode[] =>
  Array.isArray(node?.value) ? node.value : [];

export const isMap = (node: YamlNode | undefined): boolean => node?.value instanceof Map;

export function child(node: YamlNode | undefined, ...path: KeyPath): YamlNode | undefined {
  return path.reduce(
    (parent, key) =>
      parent?.value instanceof Map ? parent.value.get(String(key)) : itemsOf(parent)[Number(key)],
    node,
  );
}

/** The string or number at a path, as text. */
export function textOf(node: YamlNode | undefined, ...path: KeyPath): string | undefined {
  const value = child(node, ...path)?.value;
  return typeof value === 'string' || typeof value === 'number' ? String(value) : undefined;
}

/** The tree of a JSON value that was derived from the line `at`. Undefined fields are left out. */
export function treeOf(at: string, value: unknown): YamlNode {
  if (Array.isArray(value)) return { at, value: value.map((item) => treeOf(at, item)) };
  if (!isObject(value)) return { at, value: value as YamlNode['value'] };
  const fields = Object.entries(value).filter(([, field]) => field !== undefined);
  return { at, value: new Map(fields.map(([key, field]) => [key, treeOf(at, field)])) };
}

export function jsonOf({ value }: YamlNode): unknown {
  if (Array.isArray(value)) return value.map(jsonOf);
  if (!(value instanceof Map)) return value;
  return Object.fromEntries([...value].map(([key, node]) => [key, jsonOf(node)]));
}

export const mapOf = (node: YamlNode, entries: Iterable<Entry>): YamlNode => ({
  ...node,
  value: new Map(entries),
});

export const withEntry = (node: YamlNode, key: string, value: YamlNode): YamlNode =>
  mapOf(node, [...entriesOf(node), [key, value]]);

export const filterEntries = (
  node: YamlNode,
  isKept: (key: string, value: YamlNode) => boolean,
): YamlNode =>
  mapOf(
    node,
    entriesOf(node).filter(([key, value]) => isKept(key, value)),
  );

export const withoutEntry = (node: YamlNode, key: string): YamlNode =>
  filterEntries(node, (other) => other !== key);

export function withDefaults(node: YamlNode, defaults: object): YamlNode {
  const missing = entriesOf(treeOf(node.at, defaults)).filter(([key]) => !child(node, key));
  return mapOf(node, [...entriesOf(node), ...missing]);
}

export function mapChildren(
  node: YamlNode,
  change: (child: YamlNode, key: string | number) => YamlNode,
): YamlNode {
  if (Array.isArray(node.value)) return { ...node, value: node.value.map(change) };
  if (!isMap(node)) return node;
  return mapOf(
    node,
    entriesOf(node).map(([key, value]) => [key, change(value, key)]),
  );
}

/** Where the value at `path` was written, or else its closest parent. */
export function locate(root: YamlNode, path: KeyPath): string {
  return child(root, ...path)?.at ?? locate(root, path.slice(0, -1));
}

/**
 * Looks up paths by patterns such as `services.*.(dns|tmpfs)`, in which `*` is any one key. The first match wins. A job
 * and a step of `pre_start` have the keys of a service, so they match the same patterns.
 */
export function pathTable<T>(rows: Readonly<Record<string, T>>): (path: KeyPath) => T | undefined {
  let compiled: (readonly [RegExp, T])[] | undefined;
  return (path) => {
    compiled ??= Object.entries(rows).map(([pattern, row]) => [
      new RegExp(`^${pattern.replaceAll('.', '\\.').replaceAll('*', '[^.]*')}$`),
      row,
    ]);
    const keys = path[0] === 'jobs' ? path.with(0, 'services') : path;
    const text = keys.map((key) => String(key).replaceAll('.', ' ')).join('.');
    const inService = text.replace(/^(services\.[^.]*)\.pre_start\.\d+(?=\.)/, '$1');
    return compiled.find(([pattern]) => pattern.test(text) || pattern.test(inService))?.[1];
  };
}

export type Rule<Context> = (node: YamlNode, context: Context, path: KeyPath) => YamlNode;

/** Builds a function that applies each rule at the paths that match its pattern, to parents before their children. */
export function rewriter<Context>(
  rules: Readonly<Record<string, Rule<Context>>>,
): (root: YamlNode, context: Context) => YamlNode {
  const ruleAt = pathTable(rules);
  const rewrite: Rule<Context> = (node, context, path) => {
    if (node.tag === '!reset') return node;
    const changed = { ...(ruleAt(path)?.(node, context, path) ?? node), tag: node.tag };
    return mapChildren(changed, (value, key) => rewrite(value, context, [...path, key]));
  };
  return (root, context) => rewrite(root, context, []);
}
