// Writes definitions as JSON schemas, for OpenAPI v2 and v3.

import type { GroupVersionKind } from '../../admission/admission-request.ts';
import { schemaFields, type SchemaField } from '../../kinds/schema/schema.ts';
import type { JsonObject } from '../request/json-object.ts';
import { publishedName } from './definition-names.ts';
import { descriptionsOf } from './descriptions.ts';

export type Dialect = 'v2' | 'v3';

/** The definition of ObjectMeta, which all objects have. */
export const METADATA = 'meta.v1.ObjectMeta';

/** The description of the field `metadata`. Clients match on its first words. */
export const METADATA_FIELD = "Standard object's metadata, such as its name and labels.";

const PREFIX: Readonly<Record<Dialect, string>> = {
  v2: '#/definitions/',
  v3: '#/components/schemas/',
};

export const referenceTo = (dialect: Dialect, definition: string): JsonObject => ({
  $ref: PREFIX[dialect] + publishedName(definition)!,
});

const SPELLED_OUT: Readonly<Record<string, JsonObject>> = {
  string: { type: 'string' },
  boolean: { type: 'boolean' },
  int32: { type: 'integer', format: 'int32' },
  int64: { type: 'integer', format: 'int64' },
  float: { type: 'number', format: 'double' },
};

/** A scalar type, or a reference to a definition. */
const typeSchema = (dialect: Dialect, type: string): JsonObject =>
  publishedName(type) === undefined
    ? (SPELLED_OUT[type] ?? { type: 'object' })
    : referenceTo(dialect, type);

/** The extensions that say how lists and objects merge, in strategic patches and server-side apply. */
function mergeRules(field: SchemaField): JsonObject {
  const { shape, listType, listKeys, patchStrategies, mergeKey, atomic } = field;
  const isList = shape === 'list' && (listType !== 'atomic' || patchStrategies.length === 0);
  return {
    ...(isList ? { 'x-kubernetes-list-type': listType } : {}),
    ...(listKeys.length === 0 ? {} : { 'x-kubernetes-list-map-keys': listKeys }),
    ...(patchStrategies.length === 0
      ? {}
      : { 'x-kubernetes-patch-strategy': patchStrategies.join(',') }),
    ...(mergeKey === undefined ? {} : { 'x-kubernetes-patch-merge-key': mergeKey }),
    ...(atomic ? { 'x-kubernetes-map-type': 'atomic' } : {}),
  };
}

function propertySchema(dialect: Dialect, field: SchemaField): JsonObject {
  const one = typeSchema(dialect, field.type);
  const rules = mergeRules(field);
  if (field.shape === 'list') return { type: 'array', items: one, ...rules };
  if (field.shape === 'map') return { type: 'object', additionalProperties: one, ...rules };
  // In v3 a reference cannot have other fields beside it.
  const isReference = dialect === 'v3' && one['$ref'] !== undefined;
  return isReference ? { allOf: [one], ...rules } : { ...one, ...rules };
}

/** The schema of a definition; for an unknown definition, an object with arbitrary fields. */
export function definitionSchema(
  dialect: Dialect,
  definition: string,
  kinds: readonly GroupVersionKind[],
): JsonObject {
  const fields = schemaFields(definition);
  const named = kinds.length === 0 ? {} : { 'x-kubernetes-group-version-kind': kinds };
  if (fields === undefined) return { type: 'object', ...named };
  const required = [...fields].flatMap(([name, field]) => (field.required ? [name] : []));
  const descriptions = descriptionsOf(definition);
  const properties = [...fields].map(([name, field]) => {
    const description = descriptions[name] ?? (name === 'metadata' ? METADATA_FIELD : undefined);
    const schema = propertySchema(dialect, field);
    return [name, description === undefined ? schema : { ...schema, description }] as const;
  });
  return {
    ...(descriptions[''] !== undefined && { description: descriptions[''] }),
    type: 'object',
    ...(required.length === 0 ? {} : { required }),
    ...(properties.length === 0 ? {} : { properties: Object.fromEntries(properties) }),
    ...named,
  };
}

/** The schema of the list of a kind. */
export function listSchema(dialect: Dialect, item: string, kind: GroupVersionKind): JsonObject {
  const metadata = referenceTo(dialect, 'meta.v1.ListMeta');
  return {
    type: 'object',
    required: ['items'],
    properties: {
      apiVersion: { type: 'string' },
      items: { type: 'array', items: referenceTo(dialect, item) },
      kind: { type: 'string' },
      metadata: dialect === 'v3' ? { allOf: [metadata] } : metadata,
    },
    'x-kubernetes-group-version-kind': [kind],
  };
}

/** The schemas of scalars with definitions of their own, for v2 and v3. */
export const SCALAR_SCHEMAS: Readonly<Record<Dialect, Readonly<Record<string, JsonObject>>>> = {
  v2: {
    time: { type: 'string', format: 'date-time' },
    microtime: { type: 'string', format: 'date-time' },
    quantity: { type: 'string' },
    'int-or-string': { type: 'string', format: 'int-or-string' },
  },
  v3: {
    time: { type: 'string', format: 'date-time' },
    microtime: { type: 'string', format: 'date-time' },
    quantity: { oneOf: [{ type: 'string' }, { type: 'number' }] },
    'int-or-string': { format: 'int-or-string', oneOf: [{ type: 'integer' }, { type: 'string' }] },
  },
};

/** The definitions to which a definition refers directly. */
export const referencesOf = (definition: string): readonly string[] => [
  ...new Set(
    [...(schemaFields(definition)?.values() ?? [])]
      .map(({ type }) => type)
      .filter((type) => publishedName(type) !== undefined),
  ),
];
