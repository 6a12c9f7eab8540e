// Checks lists of type `set` for duplicate items, and lists of type `map` for duplicate keys.

import { isObject } from '../../../runtime/index.ts';
import { duplicate, invalid, type FieldError } from '../rules/field-errors.ts';
import { canonicalJson } from '../values/canonical-json.ts';
import { schemaOfField, type StructuralSchema } from './structural-schema.ts';

/** The index of each value's second occurrence; further occurrences are not reported. */
function repeated(values: readonly unknown[]): readonly number[] {
  const times = new Map<string, number>();
  return values.flatMap((value, i) => {
    const text = canonicalJson(value);
    const seen = times.get(text) ?? 0;
    times.set(text, seen + 1);
    return seen === 1 ? [i] : [];
  });
}

const keysOf = (item: unknown, names: readonly string[]): Readonly<Record<string, unknown>> =>
  isObject(item)
    ? Object.fromEntries(
        names.filter((name) => Object.hasOwn(item, name)).map((name) => [name, item[name]]),
      )
    : {};

function repeatedItems(
  schema: StructuralSchema,
  list: readonly unknown[],
  path: string,
): readonly FieldError[] {
  const type = schema['x-kubernetes-list-type'];
  if (type !== 'set' && type !== 'map') return [];
  const invalidIndex =
    type === 'map' ? list.findIndex((item) => item !== null && !isObject(item)) : -1;
  if (invalidIndex >= 0) {
    const message = 'must be an object for an array of list-type map';
    return [invalid(`${path}[${invalidIndex}]`, list[invalidIndex], message)];
  }
  const names = schema['x-kubernetes-list-map-keys'] ?? [];
  const identities = type === 'set' ? list : list.map((item) => keysOf(item, names));
  return repeated(identities).map((i) => duplicate(`${path}[${i}]`, identities[i]));
}

/** Reports the duplicates in all set and map lists of the value. */
export function uniquenessErrors(
  schema: StructuralSchema | undefined,
  value: unknown,
  path = '',
): readonly FieldError[] {
  if (schema === undefined || typeof value !== 'object' || value === null) return [];
  if (Array.isArray(value)) {
    const inner = value.flatMap((item, i) => uniquenessErrors(schema.items, item, `${path}[${i}]`));
    return [...repeatedItems(schema, value, path), ...inner];
  }
  return Object.entries(value).flatMap(([name, inner]) => {
    const isNamed = Object.hasOwn(schema.properties ?? {}, name);
    const at = isNamed ? (path === '' ? name : `${path}.${name}`) : `${path}[${name}]`;
    return uniquenessErrors(schemaOfField(schema, name), inner, at);
  });
}
