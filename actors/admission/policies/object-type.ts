// Derives the CEL type of a kind's objects from the kind's schema.

import { typeOfSchema } from '../../cel/schema-type.ts';
import {
  BOOL,
  BYTES,
  DOUBLE,
  DYN,
  INT,
  listOf,
  mapOf,
  STRING,
  TIMESTAMP,
} from '../../cel/value-type.ts';
import type { ObjectField, ValueType } from '../../cel/value-type.ts';
import type { ServedKind } from '../../kinds/served-kinds.ts';
import { schemaFields } from '../../kinds/schema/schema.ts';

/** The CEL types of scalar schema types. Scalars that are not listed may have several CEL types. */
const SCALARS: Readonly<Record<string, ValueType>> = {
  string: STRING,
  bytes: BYTES,
  int32: INT,
  int64: INT,
  float: DOUBLE,
  boolean: BOOL,
  time: TIMESTAMP,
  microtime: TIMESTAMP,
};

/** The type of a definition such as `apps.v1.Deployment`. Fields are looked up when an expression names them. */
function typeOfDefinition(name: string): ValueType {
  const fields = schemaFields(name);
  if (fields === undefined || fields.size === 0) return SCALARS[name] ?? DYN;
  const known = new Map<string, ObjectField>();
  return {
    kind: 'object',
    name,
    field: (field) => {
      const found = fields.get(field);
      if (found === undefined || known.has(field)) return known.get(field);
      const items = typeOfDefinition(found.type);
      const type =
        found.shape === 'one'
          ? items
          : found.shape === 'list'
            ? listOf(items)
            : mapOf(STRING, items);
      known.set(field, { name: field, type });
      return known.get(field);
    },
  };
}

export const objectTypeOf = ({ schema, names }: ServedKind): ValueType =>
  typeof schema === 'string'
    ? typeOfDefinition(schema)
    : (typeOfSchema(schema.structure(), names.kind, true) ?? DYN);
