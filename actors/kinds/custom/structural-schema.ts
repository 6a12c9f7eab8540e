// The structural schema of a custom kind, by which its objects are read and validated.

import type { ValidationRule } from 'kubernetes-types/apiextensions/v1.d.ts';
import { isObject, setOwnField } from '../../../runtime/index.ts';
import type { ValueSchema } from '../../cel/schema-type.ts';

/** A schema without its descriptions: they are half of most definitions, and only OpenAPI documents need them. */
export interface StructuralSchema extends ValueSchema {
  readonly properties?: Readonly<Record<string, StructuralSchema>>;
  readonly additionalProperties?: StructuralSchema | boolean;
  readonly items?: StructuralSchema;
  readonly nullable?: boolean;
  readonly pattern?: string;
  readonly minLength?: number;
  readonly minItems?: number;
  readonly minProperties?: number;
  readonly minimum?: number;
  readonly maximum?: number;
  readonly exclusiveMinimum?: boolean;
  readonly exclusiveMaximum?: boolean;
  readonly multipleOf?: number;
  readonly allOf?: readonly StructuralSchema[];
  readonly anyOf?: readonly StructuralSchema[];
  readonly oneOf?: readonly StructuralSchema[];
  readonly not?: StructuralSchema;
  readonly 'x-kubernetes-preserve-unknown-fields'?: boolean;
  readonly 'x-kubernetes-map-type'?: string;
  readonly 'x-kubernetes-validations'?: readonly ValidationRule[];
}

/** A schema as it is written in a definition. */
export interface WrittenSchema extends StructuralSchema {
  readonly properties?: Readonly<Record<string, WrittenSchema>>;
  readonly additionalProperties?: WrittenSchema | boolean;
  readonly items?: WrittenSchema;
  readonly title?: string;
  readonly description?: string;
  readonly example?: unknown;
  readonly externalDocs?: object;
}

const WORDS: ReadonlySet<string> = new Set([
  '$schema',
  'description',
  'example',
  'externalDocs',
  'id',
  'title',
]);

function partWithoutDescriptions(name: string, part: unknown): unknown {
  switch (name) {
    case 'properties': {
      const fields: Record<string, unknown> = {};
      for (const [field, schema] of Object.entries(part as Record<string, WrittenSchema>)) {
        setOwnField(fields, field, withoutDescriptions(schema));
      }
      return fields;
    }
    case 'allOf':
    case 'anyOf':
    case 'oneOf':
      return (part as readonly WrittenSchema[]).map(withoutDescriptions);
    case 'additionalProperties':
    case 'items':
    case 'not':
      return isObject(part) ? withoutDescriptions(part) : part;
    default:
      return part;
  }
}

export function withoutDescriptions(schema: WrittenSchema): StructuralSchema {
  const parts = Object.entries(schema).filter(([name]) => !WORDS.has(name));
  return Object.fromEntries(
    parts.map(([name, part]) => [name, partWithoutDescriptions(name, part)]),
  );
}

/** The schema of unnamed fields under `additionalProperties: true`. */
const ANYTHING: StructuralSchema = {};

/** The schema of a named field, else the schema of additional properties; undefined for an unknown field. */
export function schemaOfField(
  { properties, additionalProperties }: StructuralSchema,
  name: string,
): StructuralSchema | undefined {
  if (properties !== undefined && Object.hasOwn(properties, name)) return properties[name];
  return typeof additionalProperties === 'object'
    ? additionalProperties
    : additionalProperties === true
      ? ANYTHING
      : undefined;
}

export const isResource = (schema: StructuralSchema): boolean =>
  schema['x-kubernetes-embedded-resource'] === true;
