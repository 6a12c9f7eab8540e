// Reads the OpenAPI v3 schemas that a peer publishes, finds fields by path, and names their types for users.

import type { Client } from './client.ts';
import { refused } from '../shell/failure.ts';
import { groupVersion, type Resource } from './resources.ts';

/** The parts of an OpenAPI schema that the CLI uses. */
export interface Schema {
  readonly $ref?: string;
  readonly allOf?: readonly Schema[];
  readonly type?: string;
  readonly description?: string;
  readonly enum?: readonly string[];
  readonly required?: readonly string[];
  readonly items?: Schema;
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly additionalProperties?: Schema | boolean;
  readonly 'x-kubernetes-group-version-kind'?: readonly {
    readonly group: string;
    readonly version: string;
    readonly kind: string;
  }[];
}

export interface Schemas {
  /** The schema of the kind itself. Refuses a kind without a published schema. */
  readonly ofKind: (resource: Resource) => Schema;
  /** Follows references, lists and maps to the schema that contains further fields. */
  readonly inner: (schema: Schema) => Schema;
  readonly typeOf: (schema: Schema) => string;
  /**
   * The descriptions of the schema and of the schemas that it refers to, each on lines of its own; empty if there are
   * none.
   */
  readonly descriptionOf: (schema: Schema) => string;
}

interface Document {
  readonly components?: { readonly schemas?: Readonly<Record<string, Schema>> };
}

interface Index {
  readonly paths: Readonly<Record<string, { readonly serverRelativeURL: string } | undefined>>;
}

/** The schema that a schema refers to. A reference may be wrapped in an allOf, so that it can have a description. */
const aliasOf = (schema: Schema): Schema | undefined =>
  schema.allOf?.length === 1 ? schema.allOf[0] : undefined;

const nameOf = (reference: string): string => reference.split('/').at(-1)!;

function schemasIn(all: Readonly<Record<string, Schema>>): Schemas {
  const inner = (schema: Schema): Schema => {
    const alias = aliasOf(schema);
    if (alias !== undefined) return inner(alias);
    if (schema.$ref !== undefined) return inner(all[nameOf(schema.$ref)] ?? {});
    if (schema.items !== undefined) return inner(schema.items);
    const { additionalProperties: values } = schema;
    return typeof values === 'object' ? inner(values) : schema;
  };
  const typeOf = (schema: Schema): string => {
    const alias = aliasOf(schema);
    if (alias !== undefined) return typeOf(alias);
    if (schema.$ref !== undefined) {
      const target = all[nameOf(schema.$ref)] ?? {};
      // For a string or a number, the basic type is more informative than the name of the schema.
      const isNamed = target.type === undefined || target.type === 'object';
      return isNamed ? nameOf(schema.$ref).split('.').at(-1)! : typeOf(target);
    }
    if (schema.items !== undefined) return `[]${typeOf(schema.items)}`;
    const { additionalProperties: values } = schema;
    if (typeof values === 'object') return `map[string]${typeOf(values)}`;
    return schema.type === undefined || schema.type === 'object' ? 'Object' : schema.type;
  };
  const descriptionOf = (schema: Schema): string => {
    if (schema.$ref !== undefined) return descriptionOf(all[nameOf(schema.$ref)] ?? {});
    const { description = '', allOf = [], items, additionalProperties: values } = schema;
    const below = [...allOf, ...(items === undefined ? [] : [items])];
    if (typeof values === 'object') below.push(values);
    return [description === '' ? '' : `${description}\n`, ...below.map(descriptionOf)].join('');
  };
  return {
    inner,
    typeOf,
    descriptionOf,
    ofKind: ({ group, version, kind }) => {
      const found = Object.values(all).find((schema) =>
        schema['x-kubernetes-group-version-kind']?.some(
          (one) => one.group === group && one.version === version && one.kind === kind,
        ),
      );
      if (found !== undefined) return found;
      throw refused(`The peer publishes no schema for ${kind}.`);
    },
  };
}

/** Loads the schemas for the resource's version. */
export async function readSchemas(client: Client, resource: Resource): Promise<Schemas> {
  const { paths } = await client.json<Index>({ path: '/openapi/v3' });
  const name = groupVersion(resource);
  const schemaPath = paths[resource.group === '' ? `api/${name}` : `apis/${name}`];
  if (schemaPath === undefined) throw refused(`The peer publishes no schema for ${name}.`);
  const { components } = await client.json<Document>({ path: schemaPath.serverRelativeURL });
  return schemasIn(components?.schemas ?? {});
}
