// Protobuf messages whose JSON form is not an object of their fields, but for example `true` or a schema.

import type { JsonObject } from '../request/json-object.ts';

/** How a message with a special JSON form is decoded and encoded. */
export interface OtherShape {
  readonly toFields: (value: unknown) => JsonObject;
  readonly fromFields: (fields: JsonObject) => unknown;
}

const SHAPES: Readonly<Record<string, OtherShape>> = {
  'apiextensions.v1.JSONSchemaPropsOrBool': {
    toFields: (value) =>
      typeof value === 'object' ? { allows: true, schema: value } : { allows: value },
    fromFields: ({ allows, schema }) => schema ?? allows ?? false,
  },
  'apiextensions.v1.JSONSchemaPropsOrArray': {
    toFields: (value) => (Array.isArray(value) ? { jSONSchemas: value } : { schema: value }),
    fromFields: ({ schema, jSONSchemas }) => jSONSchemas ?? schema ?? null,
  },
  'apiextensions.v1.JSONSchemaPropsOrStringArray': {
    toFields: (value) => (Array.isArray(value) ? { property: value } : { schema: value }),
    fromFields: ({ schema, property }) => property ?? schema ?? null,
  },
};

/** Undefined for messages that have the same fields in JSON. */
export const otherShape = (message: string): OtherShape | undefined => SHAPES[message];
