// The position of a schema within a CustomResourceDefinition, and the restrictions that follow from the position.

import type { WrittenSchema } from '../custom/structural-schema.ts';

export interface SchemaPosition {
  /** Such as `spec.versions[0].schema.openAPIV3Schema.properties[spec]`. */
  readonly path: string;
  readonly isRoot: boolean;
  /** Whether the schema describes the metadata, kind or apiVersion of a resource. */
  readonly ofIdentity: boolean;
  /** Why the schema must not have a default; undefined if it may. */
  readonly noDefault: string | undefined;
  /** The enclosing list whose items cannot be correlated, so that a value's old state is unknown. */
  readonly unorderedList: string | undefined;
  /** Whether the schema only adds constraints to another schema, as inside `anyOf`. */
  readonly isNested: boolean;
  /** How often the schema's values can occur in one object; undefined if unbounded. */
  readonly times: number | undefined;
  /** The enclosing list or map that has no size limit. */
  readonly unlimited: string | undefined;
}

export interface PlacedSchema {
  readonly schema: WrittenSchema;
  readonly position: SchemaPosition;
}

const IDENTITY: ReadonlySet<string> = new Set(['apiVersion', 'kind', 'metadata']);

/** Definitions have thousands of schemas, so all positions have the same object shape, built in one step. */
const below = (
  path: string,
  around: SchemaPosition,
  ofIdentity: boolean,
  noDefault: string | undefined,
  isNested: boolean,
): SchemaPosition => ({
  path,
  isRoot: false,
  ofIdentity,
  noDefault,
  unorderedList: around.unorderedList,
  isNested,
  times: around.times,
  unlimited: around.unlimited,
});

/** The position inside a list or map with a given maximum size. */
const repeated = (
  inner: SchemaPosition,
  around: SchemaPosition,
  most: number | undefined,
): SchemaPosition => ({
  ...inner,
  times: around.times === undefined || most === undefined ? undefined : around.times * most,
  unlimited: around.unlimited ?? (most === undefined ? around.path : undefined),
});

function addFields(all: PlacedSchema[], schema: WrittenSchema, position: SchemaPosition): void {
  const isWhole = position.isRoot || schema['x-kubernetes-embedded-resource'] === true;
  for (const [name, field] of Object.entries(schema.properties ?? {})) {
    const isIdentity = isWhole && IDENTITY.has(name);
    const noDefault = isIdentity && position.isRoot ? `in top-level ${name}` : position.noDefault;
    const path = `${position.path}.properties[${name}]`;
    const ofIdentity = position.ofIdentity || isIdentity;
    add(all, field, below(path, position, ofIdentity, noDefault, position.isNested));
  }
}

function addValues(all: PlacedSchema[], schema: WrittenSchema, position: SchemaPosition): void {
  const { additionalProperties, items, maxProperties, maxItems } = schema;
  const { path, ofIdentity, noDefault, isNested } = position;
  if (typeof additionalProperties === 'object') {
    const why = ofIdentity ? 'inside additionalProperties applying to object metadata' : noDefault;
    const inner = below(`${path}.additionalProperties`, position, ofIdentity, why, isNested);
    add(all, additionalProperties, repeated(inner, position, maxProperties));
  }
  if (items === undefined) return;
  const inner = below(`${path}.items`, position, ofIdentity, noDefault, isNested);
  const isKeyed = schema['x-kubernetes-list-type'] === 'map';
  const unorderedList = position.unorderedList ?? (isKeyed ? undefined : path);
  add(all, items, { ...repeated(inner, position, maxItems), unorderedList });
}

function addConditions(all: PlacedSchema[], schema: WrittenSchema, position: SchemaPosition): void {
  const { path, ofIdentity, noDefault } = position;
  const addOne = (one: WrittenSchema, at: string): void =>
    add(all, one, below(at, position, ofIdentity, noDefault, true));
  if (schema.not !== undefined) addOne(schema.not, `${path}.not`);
  schema.allOf?.forEach((one, i) => addOne(one, `${path}.allOf[${i}]`));
  schema.anyOf?.forEach((one, i) => addOne(one, `${path}.anyOf[${i}]`));
  schema.oneOf?.forEach((one, i) => addOne(one, `${path}.oneOf[${i}]`));
}

function add(all: PlacedSchema[], schema: WrittenSchema, position: SchemaPosition): void {
  all.push({ schema, position });
  addFields(all, schema, position);
  addValues(all, schema, position);
  addConditions(all, schema, position);
}

/** The schema and all its nested schemas, each with its position. */
export function placedSchemas(schema: WrittenSchema, path: string): readonly PlacedSchema[] {
  const all: PlacedSchema[] = [];
  add(all, schema, {
    path,
    isRoot: true,
    ofIdentity: false,
    noDefault: undefined,
    unorderedList: undefined,
    isNested: false,
    times: 1,
    unlimited: undefined,
  });
  return all;
}
