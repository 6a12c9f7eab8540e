// Pruning: copies the fields of an object that its schema knows, and reports the unknown ones.

import { isObject, setOwnField } from '../../../runtime/index.ts';
import { wrongType, type FieldError } from '../rules/field-errors.ts';
import { checkAgainstSchema, type SchemaVerdict } from '../schema/schema-validation.ts';
import { isResource, schemaOfField, type StructuralSchema } from './structural-schema.ts';
import { cloneJson } from '../values/canonical-json.ts';

interface Walk {
  readonly unknownFields: string[];
  readonly malformed: FieldError[];
}

/** The most unknown and malformed fields that are reported. */
const ERRORS_LIMIT = 100;

const join = (path: string, name: string): string => (path === '' ? name : `${path}.${name}`);

/** Metadata is always read as ObjectMeta, regardless of the custom schema. */
function copyMetadata(walk: Walk, value: unknown, path: string): unknown {
  const read = checkAgainstSchema('meta.v1.ObjectMeta', value);
  walk.unknownFields.push(...read.unknownFields.map((field) => join(path, field)));
  for (const error of read.malformed) {
    walk.malformed.push({ ...error, path: error.path === '' ? path : join(path, error.path) });
  }
  return read.value;
}

/** Copies `apiVersion`, `kind` or `metadata`; undefined for any other field. */
function copyIdentity(walk: Walk, name: string, value: unknown, path: string): unknown {
  if (name === 'metadata') return copyMetadata(walk, value, path);
  if (typeof value !== 'string') walk.malformed.push(wrongType(path, value, 'string'));
  return value;
}

const IDENTITY: ReadonlySet<string> = new Set(['apiVersion', 'kind', 'metadata']);

/** A null is treated as a missing field, unless the schema is nullable or has a default that replaces the null. */
const isDropped = (value: unknown, schema: StructuralSchema | undefined): boolean =>
  value === null &&
  schema !== undefined &&
  schema.nullable !== true &&
  (schema.default ?? null) === null;

function copyFields(
  walk: Walk,
  value: Readonly<Record<string, unknown>>,
  schema: StructuralSchema | undefined,
  path: string,
  keepsUnknown: boolean,
  isWhole: boolean,
): Record<string, unknown> {
  const copy: Record<string, unknown> = {};
  for (const [name, inner] of Object.entries(value)) {
    const at = join(path, name);
    if (isWhole && IDENTITY.has(name)) {
      if (inner !== null) copy[name] = copyIdentity(walk, name, inner, at);
      continue;
    }
    const field = schema && schemaOfField(schema, name);
    if (field === undefined && !keepsUnknown) walk.unknownFields.push(at);
    else if (field === undefined) setOwnField(copy, name, cloneJson(inner));
    else if (!isDropped(inner, field)) {
      setOwnField(copy, name, copyValue(walk, inner, field, at, false));
    }
  }
  return copy;
}

/** `isKept` says whether this is part of a list whose items preserve unknown fields. */
function copyValue(
  walk: Walk,
  value: unknown,
  schema: StructuralSchema | undefined,
  path: string,
  isKept: boolean,
): unknown {
  if (typeof value !== 'object' || value === null) return value;
  if (schema === undefined && isKept) return cloneJson(value);
  const keeps = isKept || schema?.['x-kubernetes-preserve-unknown-fields'] === true;
  if (Array.isArray(value)) {
    return value.map((item, i) => copyValue(walk, item, schema?.items, `${path}[${i}]`, keeps));
  }
  const isWhole = schema !== undefined && isResource(schema);
  return copyFields(walk, value as Record<string, unknown>, schema, path, keeps, isWhole);
}

/** Whether the schema knows all fields of a value that is a part of an object. */
export function isFullyKnown(schema: StructuralSchema, value: unknown): boolean {
  const walk: Walk = { unknownFields: [], malformed: [] };
  copyValue(walk, value, schema, '', false);
  return walk.unknownFields.length === 0;
}

/** Reads a custom resource. Its values are validated later, after defaulting. */
export function pruned(schema: StructuralSchema, given: unknown): SchemaVerdict {
  const walk: Walk = { unknownFields: [], malformed: [] };
  if (!isObject(given)) walk.malformed.push(wrongType('', given, 'object'));
  const keeps = schema['x-kubernetes-preserve-unknown-fields'] === true;
  const value = isObject(given) ? copyFields(walk, given, schema, '', keeps, true) : {};
  const { unknownFields, malformed } = walk;
  return {
    value,
    unknownFields: unknownFields.slice(0, ERRORS_LIMIT).toSorted(),
    malformed: malformed.slice(0, ERRORS_LIMIT),
    missing: [],
  };
}
