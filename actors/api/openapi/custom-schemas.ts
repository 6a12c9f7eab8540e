// The OpenAPI schemas of custom kinds: with the fields that all objects have, and for v2 without unsupported keywords.

import type { GroupVersionKind } from '../../admission/admission-request.ts';
import { isResource, type WrittenSchema } from '../../kinds/custom/structural-schema.ts';
import type { JsonObject } from '../request/json-object.ts';
import { METADATA, METADATA_FIELD, referenceTo, type Dialect } from './schemas.ts';

/** Clients match on some of the words. */
const IDENTITY = {
  apiVersion: {
    type: 'string',
    description:
      'APIVersion defines the API group and version of this representation of the object.',
  },
  kind: { type: 'string', description: 'What kind of object this is.' },
};

function identityFields(dialect: Dialect): Readonly<Record<string, JsonObject>> {
  const reference = referenceTo(dialect, METADATA);
  const metadata = dialect === 'v3' ? { allOf: [reference] } : reference;
  return {
    ...IDENTITY,
    metadata: { ...metadata, description: METADATA_FIELD },
  };
}

const isFree = (schema: WrittenSchema): boolean =>
  schema['x-kubernetes-preserve-unknown-fields'] === true;

/**
 * v2 has no alternatives and no nulls. Where fields may be unknown or null, the schema must be left open, or validating
 * clients would refuse valid objects.
 */
function inV2(schema: WrittenSchema): WrittenSchema {
  const { allOf: _all, anyOf: _any, oneOf: _one, not: _not, nullable, ...rest } = schema;
  const isOpen = nullable === true || isFree(schema);
  const { properties, items, type = '', ...bare } = rest;
  const isUntyped =
    nullable === true ||
    (isFree(schema) && type === 'object') ||
    (type === 'array' && (isOpen || items === undefined));
  const others = schema.additionalProperties;
  const hasNulls = typeof others === 'object' && others.nullable === true;
  const required = (schema.required ?? []).filter(
    (name) => schema.properties?.[name]?.nullable !== true,
  );
  const { required: _required, ...plain } = bare;
  return {
    ...plain,
    ...(type !== '' && !isUntyped && { type }),
    ...(properties && !isOpen && { properties }),
    ...(items && !isOpen && { items }),
    ...(required.length > 0 && !hasNulls && { required }),
  };
}

function published(dialect: Dialect, written: WrittenSchema, isRoot: boolean): JsonObject {
  const schema = dialect === 'v2' ? inV2(written) : written;
  const { properties, additionalProperties, items, ...rest } = schema;
  const inner = (one: WrittenSchema): JsonObject => published(dialect, one, false);
  const isWhole = isRoot || (isResource(schema) && !(dialect === 'v2' && isFree(schema)));
  const fields = Object.entries(properties ?? {}).map(([name, field]) => [name, inner(field)]);
  const required = new Set([...(schema.required ?? []), 'kind', 'apiVersion']);
  return {
    ...rest,
    ...((fields.length > 0 || isWhole) && {
      properties: { ...Object.fromEntries(fields), ...(isWhole && identityFields(dialect)) },
    }),
    ...(typeof additionalProperties === 'object'
      ? { additionalProperties: inner(additionalProperties) }
      : additionalProperties !== undefined && { additionalProperties }),
    ...(items && { items: inner(items) }),
    ...(isWhole && !isRoot && { required: [...required] }),
  };
}

/** The OpenAPI definition of a custom kind. */
export function customSchema(
  dialect: Dialect,
  written: WrittenSchema,
  kind: GroupVersionKind,
): JsonObject {
  const named = { 'x-kubernetes-group-version-kind': [kind] };
  // The common fields are omitted, or clients would assume that no other fields are allowed.
  if (dialect === 'v2' && isFree(written)) return { type: 'object', ...named };
  return { ...published(dialect, written, true), ...named };
}
