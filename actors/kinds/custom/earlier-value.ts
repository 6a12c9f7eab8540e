// Correlates a value with its state before an update, by the schema: fields by name, items of a keyed list by their
// keys.

import { isObject } from '../../../runtime/index.ts';
import { sameJson } from '../values/canonical-json.ts';
import { schemaOfField, type StructuralSchema } from './structural-schema.ts';

export interface Earlier {
  readonly value: unknown;
  readonly schema: StructuralSchema;
}

export function earlierField(earlier: Earlier | undefined, name: string): Earlier | undefined {
  if (earlier === undefined || !isObject(earlier.value)) return undefined;
  if (!Object.hasOwn(earlier.value, name)) return undefined;
  const schema = schemaOfField(earlier.schema, name);
  return schema && { value: earlier.value[name], schema };
}

/** The keys of a list item; undefined if the item cannot be identified. */
function keysOf(item: unknown, keys: readonly string[]): string | undefined {
  if (!isObject(item)) return undefined;
  const values = keys.map((key) => item[key] ?? undefined);
  const isNamed = values.every((value) => value !== undefined && typeof value !== 'object');
  return isNamed ? JSON.stringify(values) : undefined;
}

/** Makes a function that finds a list item's old state. Only items of keyed lists can be correlated. */
export function earlierItems(earlier: Earlier | undefined): (item: unknown) => Earlier | undefined {
  const { value, schema } = earlier ?? {};
  const items = schema?.items;
  const keys = schema?.['x-kubernetes-list-map-keys'] ?? [];
  if (!Array.isArray(value) || items === undefined) return () => undefined;
  if (schema!['x-kubernetes-list-type'] !== 'map') return () => undefined;
  const byKeys = new Map<string, unknown>();
  for (const item of value) {
    const mark = keysOf(item, keys);
    if (mark !== undefined && !byKeys.has(mark)) byKeys.set(mark, item);
  }
  return (item) => {
    const found = byKeys.get(keysOf(item, keys) ?? '');
    return found === undefined ? undefined : { value: found, schema: items };
  };
}

/** Whether nothing has changed. The order of a keyed list does not matter. */
export function isUnchanged(earlier: Earlier, now: unknown): boolean {
  const { value, schema } = earlier;
  if (!Array.isArray(value) || !Array.isArray(now)) {
    if (!isObject(value) || !isObject(now)) return sameJson(value, now);
    const names = Object.keys(now);
    if (names.length !== Object.keys(value).length) return false;
    return names.every((name) => {
      if (!Object.hasOwn(value, name)) return false;
      const field = earlierField(earlier, name);
      return field === undefined ? sameJson(value[name], now[name]) : isUnchanged(field, now[name]);
    });
  }
  if (value.length !== now.length) return false;
  if (schema['x-kubernetes-list-type'] !== 'map') return sameJson(value, now);
  const before = earlierItems(earlier);
  return now.every((item) => {
    const was = before(item);
    return was !== undefined && isUnchanged(was, item);
  });
}
