// Finds a kind's merge rules in the Kubernetes schema.

import { schemaFields, type SchemaField } from '../../kinds/schema/schema.ts';
import type { PatchSchema } from './patch-schema.ts';

/** A cache of the patch schema of each type. */
const built = new Map<string, PatchSchema>();
const ofFields = new WeakMap<SchemaField, PatchSchema>();

/** The rules of a definition such as `core.v1.PodSpec`; undefined for scalars. */
export function patchSchemaOf(definition: string): PatchSchema | undefined {
  const known = built.get(definition);
  if (known !== undefined) return known;
  const fields = schemaFields(definition);
  if (fields === undefined) return undefined;
  const schema: PatchSchema = {
    field: (name) => {
      const field = fields.get(name);
      return field === undefined ? undefined : patchSchemaOfField(field);
    },
    strategies: [],
  };
  built.set(definition, schema);
  return schema;
}

function patchSchemaOfField(field: SchemaField): PatchSchema {
  return ofFields.getOrInsertComputed(field, () => {
    const inner = (): PatchSchema | undefined => patchSchemaOf(field.type);
    return {
      field: field.shape === 'map' ? inner : (name) => inner()?.field(name),
      items: inner,
      strategies: field.patchStrategies,
      ...(field.mergeKey === undefined ? {} : { mergeKey: field.mergeKey }),
    };
  });
}
