// Derives CEL types from the schemas of Kubernetes objects, with the sizes that bound the cost of expressions.

import { escapedName, isReservedWord } from './field-names.ts';
import { BOOL, DOUBLE, INT, type ObjectField, type ValueType } from './value-type.ts';

/** Kubernetes' cost estimate treats map keys as having size 0. */
const MAP_KEYS: ValueType = { kind: 'string', sizeLimit: 0 };

/** The schema fields that the type derivation reads. A schema may have more fields. */
export interface ValueSchema {
  readonly type?: string;
  readonly format?: string;
  readonly properties?: Readonly<Record<string, ValueSchema>>;
  readonly additionalProperties?: ValueSchema | boolean;
  readonly items?: ValueSchema;
  readonly required?: readonly string[];
  readonly default?: unknown;
  readonly enum?: readonly unknown[];
  readonly maxLength?: number;
  readonly maxItems?: number;
  readonly maxProperties?: number;
  readonly 'x-kubernetes-int-or-string'?: boolean;
  readonly 'x-kubernetes-embedded-resource'?: boolean;
  readonly 'x-kubernetes-list-type'?: string;
  readonly 'x-kubernetes-list-map-keys'?: readonly string[];
}

/** The maximum request size in bytes. It bounds values that have no size limit of their own. */
export const REQUEST_LIMIT = 3 * 1024 * 1024;
/** The maximum and minimum length of strings in these formats, including the quotes. */
const FORMAT_LIMITS: Readonly<Record<string, readonly [number, number]>> = {
  duration: [32, 3],
  date: [12, 12],
  'date-time': [32, 21],
};

const limited = (limit: number | undefined, otherwise: () => number) =>
  limit === undefined
    ? { sizeLimit: otherwise(), isLimited: false }
    : { sizeLimit: Math.max(0, limit), isLimited: true };

/** Fields that all resources have, regardless of their schema. */
const METADATA: Readonly<Record<string, ValueSchema>> = {
  apiVersion: { type: 'string' },
  kind: { type: 'string' },
  metadata: {
    type: 'object',
    properties: { name: { type: 'string' }, generateName: { type: 'string' } },
  },
};

const fieldsOf = (schema: ValueSchema, isResource: boolean): ValueSchema['properties'] =>
  isResource ? { ...schema.properties, ...METADATA } : schema.properties;

/** The minimum size of a value in JSON, in bytes. Fields with defaults may be absent. */
export function leastSize(schema: ValueSchema): number {
  if (schema['x-kubernetes-int-or-string'] === true) return 1;
  switch (schema.type) {
    case 'boolean':
      return 4;
    case 'integer':
    case 'number':
      return 1;
    case 'string':
      return FORMAT_LIMITS[schema.format ?? '']?.[1] ?? 2;
    case 'object': {
      if (typeof schema.additionalProperties === 'object') return 2;
      const required = (schema.required ?? []).flatMap((name) => {
        const field = schema.properties?.[name];
        if (field === undefined || field.default !== undefined || !isSeen(field)) return [];
        return [name.length + leastSize(field) + 4];
      });
      return required.reduce((one, two) => one + two, 2);
    }
    default:
      return 2;
  }
}

/** Whether the value is visible to CEL expressions. Values without a type are hidden. */
function isSeen(schema: ValueSchema): boolean {
  if (schema['x-kubernetes-int-or-string'] === true) return true;
  if (schema.type === 'array') return schema.items !== undefined && isSeen(schema.items);
  if (schema.type !== 'object') return schema.type !== undefined;
  return typeof schema.additionalProperties !== 'object' || isSeen(schema.additionalProperties);
}

function textType(schema: ValueSchema): ValueType {
  const { format = '', maxLength, enum: values = [] } = schema;
  const sizeLimit = FORMAT_LIMITS[format]?.[0];
  if (sizeLimit !== undefined) {
    return { kind: format === 'duration' ? 'duration' : 'timestamp', sizeLimit };
  }
  if (format === 'byte') {
    return { kind: 'bytes', ...limited(maxLength, () => REQUEST_LIMIT - 2) };
  }
  const longest = values.map((value) => (typeof value === 'string' ? value.length : 0));
  if (maxLength === undefined && values.length > 0) {
    return { kind: 'string', sizeLimit: Math.max(...longest), isLimited: true };
  }
  // A character may take four bytes.
  const most = maxLength === undefined ? undefined : maxLength * 4;
  return { kind: 'string', ...limited(most, () => REQUEST_LIMIT - 2) };
}

function objectType(schema: ValueSchema, name: string, isResource: boolean): ValueType {
  const fields = fieldsOf(schema, isResource) ?? {};
  const known = new Map<string, ObjectField | undefined>();
  const names = new Map<string | undefined, string>();
  for (const field of Object.keys(fields)) {
    names.set(escapedName(field), field);
    // Reserved words may follow a dot, so both `self.namespace` and `self.__namespace__` are valid.
    if (isReservedWord(field)) names.set(field, field);
  }
  return {
    kind: 'object',
    name,
    field: (escaped) => {
      const field = names.get(escaped);
      if (field === undefined || known.has(escaped)) return known.get(escaped);
      const type = typeOfSchema(fields[field]!, `${name}.${escaped}`);
      const found = type && { name: field, type };
      known.set(escaped, found);
      return found;
    },
  };
}

/**
 * The CEL type of a schema's values, or `undefined` if they are hidden from expressions. Object types are identified by
 * `name`, and a field's type is built only when an expression uses the field. A resource always has `apiVersion`,
 * `kind` and `metadata`.
 */
export function typeOfSchema(
  schema: ValueSchema,
  name: string,
  isResource = schema['x-kubernetes-embedded-resource'] === true,
): ValueType | undefined {
  if (!isSeen(schema)) return undefined;
  if (schema['x-kubernetes-int-or-string'] === true) {
    const most = schema.maxLength === undefined ? undefined : schema.maxLength * 4;
    return { kind: 'dyn', ...limited(most, () => REQUEST_LIMIT - 2) };
  }
  switch (schema.type) {
    case 'array': {
      const { items = {}, maxItems } = schema;
      const merge = schema['x-kubernetes-list-type'];
      const keys = schema['x-kubernetes-list-map-keys'] ?? [];
      return {
        kind: 'list',
        items: typeOfSchema(items, `${name}.@idx`)!,
        ...limited(maxItems, () => Math.floor((REQUEST_LIMIT - 2) / (leastSize(items) + 1))),
        ...((merge === 'set' || merge === 'map') && { merge }),
        itemKeys: keys.map((key) => escapedName(key) ?? key),
      };
    }
    case 'object': {
      const { additionalProperties: values, maxProperties } = schema;
      if (typeof values !== 'object') return objectType(schema, name, isResource);
      return {
        kind: 'map',
        keys: MAP_KEYS,
        values: typeOfSchema(values, `${name}.@elem`)!,
        ...limited(maxProperties, () => Math.floor((REQUEST_LIMIT - 2) / (leastSize(values) + 6))),
      };
    }
    case 'string':
      return textType(schema);
    case 'boolean':
      return BOOL;
    case 'integer':
      return INT;
    default:
      return schema.type === 'number' ? DOUBLE : undefined;
  }
}
