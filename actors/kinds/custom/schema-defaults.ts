// Defaulting: fills in a schema's defaults for missing fields, at any depth.

import { setOwnField } from '../../../runtime/index.ts';
import { schemaOfField, type StructuralSchema } from './structural-schema.ts';

/** Whether the value is a null that the schema's default replaces. */
const needsDefault = (value: unknown, schema: StructuralSchema | undefined): boolean =>
  value === null && schema !== undefined && schema.nullable !== true;

/** The most characters of JSON that defaults add to one object. A larger object could not be stored. */
export const DEFAULTS_LIMIT = 1.5 * 1024 * 1024;

interface Default {
  readonly name: string;
  readonly field: StructuralSchema;
}

const defaultsBySchema = new WeakMap<StructuralSchema, readonly Default[]>();

/** The fields that have a default. */
function defaultsOf(schema: StructuralSchema): readonly Default[] {
  if (!defaultsBySchema.has(schema)) {
    const fields = Object.entries(schema.properties ?? {}).map(([name, field]) => ({
      name,
      field,
    }));
    defaultsBySchema.set(
      schema,
      fields.filter(({ field }) => (field.default ?? null) !== null),
    );
  }
  return defaultsBySchema.get(schema)!;
}

/**
 * Fills in defaults in place, also inside default values: `spec: {}` gets the defaults of the fields of `spec`. False
 * if defaulting stopped at the size limit.
 */
export function fillDefaults(root: unknown, rootSchema: StructuralSchema | undefined): boolean {
  let added = 0;
  const defaultOf = (schema: StructuralSchema, name = ''): unknown => {
    const text = JSON.stringify(schema.default ?? null);
    added += name.length + text.length;
    return JSON.parse(text);
  };
  const fill = (value: unknown, schema: StructuralSchema | undefined): void => {
    if (schema === undefined || typeof value !== 'object' || value === null) return;
    if (added > DEFAULTS_LIMIT) return;
    if (Array.isArray(value)) {
      const { items } = schema;
      for (let i = 0; i < value.length && added <= DEFAULTS_LIMIT; i++) {
        if (needsDefault(value[i], items)) value[i] = defaultOf(items!);
        fill(value[i], items);
      }
      return;
    }
    const object = value as Record<string, unknown>;
    for (const { name, field } of defaultsOf(schema)) {
      if (!Object.hasOwn(object, name)) setOwnField(object, name, defaultOf(field, name));
    }
    for (const name of Object.keys(object)) {
      if (added > DEFAULTS_LIMIT) return;
      const field = schemaOfField(schema, name);
      if (needsDefault(object[name], field)) setOwnField(object, name, defaultOf(field!));
      fill(object[name], field);
    }
  };
  fill(root, rootSchema);
  return added <= DEFAULTS_LIMIT;
}
