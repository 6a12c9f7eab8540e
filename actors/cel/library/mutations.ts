// The CEL library for mutating policies: `Object{spec: Object.spec{replicas: 2}}`, `JSONPatch{...}` and
// jsonpatch.escapeKey().

import { BuiltObject } from '../built-object.ts';
import { perCharacter } from '../cost/prices.ts';
import { ExpressionError } from '../expression-error.ts';
import { DYN, objectOf, STRING, type ObjectType } from '../value-type.ts';
import { List, MapValue, type Value } from '../values.ts';
import type { Library } from './library.ts';
import { overloadsOf } from './signature.ts';

const JSON_PATCH = objectOf('JSONPatch', { op: STRING, path: STRING, from: STRING, value: DYN });

/** For `Scope.objectType`. Objects may have any field, since their schema is not known. */
export function mutationType(name: string): ObjectType | undefined {
  if (name === JSON_PATCH.name) return JSON_PATCH;
  if (name !== 'Object' && !name.startsWith('Object.')) return undefined;
  return { kind: 'object', name, field: (field) => ({ name: field, type: DYN }) };
}

/** Throws an `ExpressionError` if the type name of a nested object does not match its path. */
export function checkObjectNames(value: Value, path = 'Object'): void {
  if (value instanceof BuiltObject && value.type !== JSON_PATCH && value.type.name !== path) {
    const expected = `expected "${path}", which matches field name path from root Object type`;
    throw new ExpressionError(`unexpected type name "${value.type.name}", ${expected}`);
  }
  if (value instanceof List) for (const item of value.toArray()) checkObjectNames(item, path);
  if (!(value instanceof MapValue)) return;
  for (const key of value.keys()) {
    const isNamed = value instanceof BuiltObject && typeof key === 'string';
    checkObjectNames(value.find(key)!, isNamed ? `${path}.${key}` : path);
  }
}

export const mutations: Library = {
  overloads: overloadsOf({
    'jsonpatch.escapeKey(string): string': {
      run: (key: string) => key.replaceAll('~', '~0').replaceAll('/', '~1'),
      cost: perCharacter,
      size: ({ size }) => size,
    },
  }),
};
