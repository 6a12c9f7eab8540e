// How the fields of a type are owned in server-side apply: one by one, by list item, or whole. Read from the schema.

import { isObject } from '../../../../runtime/index.ts';
import { isResource, schemaOfField } from '../../../kinds/custom/structural-schema.ts';
import type { StructuralSchema } from '../../../kinds/custom/structural-schema.ts';
import type { ObjectSchema } from '../../../kinds/kind-definition.ts';
import { schemaFields, type SchemaField } from '../../../kinds/schema/schema.ts';
import { fieldElement, keyElement, valueElement } from './field-set.ts';

export interface FieldType {
  /**
   * leaf: owned as a whole. struct: by field name. map: by key. set: by value. keyed: by item, identified by `keys`.
   * free: there is no schema, so an object is a map, and everything else a leaf.
   */
  readonly form: 'leaf' | 'struct' | 'map' | 'set' | 'keyed' | 'free';
  /** The type of a struct's field, or of a map's values. Undefined for a field that is not in the schema. */
  readonly field: (name: string) => FieldType | undefined;
  /** The type of a list's items. */
  readonly items: () => FieldType;
  readonly keys: readonly string[];
  /** The values of keys that an item may omit. */
  readonly keyDefaults?: Readonly<Record<string, unknown>>;
  /** Whether the field exists in every object, even when empty. No field manager owns the existence of such a field. */
  readonly alwaysThere: boolean;
}

export const LEAF_TYPE: FieldType = {
  form: 'leaf',
  field: () => undefined,
  items: () => LEAF_TYPE,
  keys: [],
  alwaysThere: false,
};

/** The type of values that no schema describes. */
export const FREE_TYPE: FieldType = { ...LEAF_TYPE, form: 'free', field: () => FREE_TYPE };

/** Resolves a schemaless type by the field's values: a map if all values are objects, else a leaf. */
export const typeFor = (type: FieldType, ...values: readonly unknown[]): FieldType => {
  if (type.form !== 'free') return type;
  const given = values.filter((value) => value !== undefined);
  return given.length > 0 && given.every(isObject) ? { ...type, form: 'map' } : LEAF_TYPE;
};

/** Fields that Kubernetes always writes, besides the required ones. */
const ALWAYS_THERE: ReadonlySet<string> = new Set([
  'loadBalancer',
  'metadata',
  'resources',
  'spec',
  'status',
  'strategy',
  'template',
  'updateStrategy',
]);

/** Key fields that an item may omit, because they have a default. */
const KEY_DEFAULTS: Readonly<Record<string, string>> = { protocol: 'TCP' };

const structs = new Map<string, FieldType>();
const ofFields = new WeakMap<SchemaField, FieldType>();

/** The type of a definition such as `core.v1.Pod`, or of a custom schema; scalars are leaves. */
export const fieldTypeOf = (schema: string | ObjectSchema): FieldType =>
  typeof schema === 'string' ? typeOfDefinition(schema) : typeOfStructure(schema.structure(), true);

const ofSchemas = new WeakMap<StructuralSchema, FieldType>();

/** `isWhole` is true if the schema's values are resources, with metadata. */
function typeOfStructure(schema: StructuralSchema, isWhole = isResource(schema)): FieldType {
  return ofSchemas.getOrInsertComputed(schema, () =>
    schema.type === 'array' ? typeOfList(schema) : typeOfObject(schema, isWhole),
  );
}

function typeOfList(schema: StructuralSchema): FieldType {
  const { items = {} } = schema;
  switch (schema['x-kubernetes-list-type']) {
    case 'set':
      return { ...LEAF_TYPE, form: 'set' };
    case 'map': {
      const keys = schema['x-kubernetes-list-map-keys'] ?? [];
      const fields = items.properties ?? {};
      const keyDefaults = Object.fromEntries(keys.map((key) => [key, fields[key]?.default]));
      return {
        ...LEAF_TYPE,
        form: 'keyed',
        keys,
        keyDefaults,
        items: () => typeOfStructure(items),
      };
    }
    default:
      return LEAF_TYPE;
  }
}

function typeOfObject(schema: StructuralSchema, isWhole: boolean): FieldType {
  const isFree = schema['x-kubernetes-preserve-unknown-fields'] === true;
  if (schema['x-kubernetes-map-type'] === 'atomic') return LEAF_TYPE;
  if (schema.type !== 'object' && !isFree) return LEAF_TYPE;
  if (typeof schema.additionalProperties === 'object') {
    const values = schema.additionalProperties;
    return { ...LEAF_TYPE, form: 'map', field: () => typeOfStructure(values) };
  }
  if (schema.properties === undefined && !isWhole) return FREE_TYPE;
  return {
    ...LEAF_TYPE,
    form: 'struct',
    field: (name) => {
      if (isWhole && name === 'metadata') return METADATA_TYPE;
      const field = schemaOfField(schema, name);
      return field === undefined ? (isFree ? FREE_TYPE : undefined) : typeOfStructure(field);
    },
  };
}

function typeOfDefinition(definition: string): FieldType {
  const known = structs.get(definition);
  if (known !== undefined) return known;
  const fields = schemaFields(definition);
  if (fields === undefined) return LEAF_TYPE;
  const type: FieldType = {
    ...LEAF_TYPE,
    form: 'struct',
    field: (name) => {
      const field = fields.get(name);
      return field === undefined ? undefined : typeOfField(name, field);
    },
  };
  structs.set(definition, type);
  return type;
}

const METADATA_TYPE: FieldType = {
  ...typeOfDefinition('meta.v1.ObjectMeta'),
  alwaysThere: true,
};

function typeOfField(name: string, field: SchemaField): FieldType {
  return ofFields.getOrInsertComputed(field, () => {
    const alwaysThere = field.required || ALWAYS_THERE.has(name);
    return { ...shapeOf(field), alwaysThere };
  });
}

function shapeOf(field: SchemaField): FieldType {
  if (field.shape === 'list') {
    if (field.listType === 'atomic') return LEAF_TYPE;
    if (field.listType === 'set') return { ...LEAF_TYPE, form: 'set' };
    const items = (): FieldType => (field.atomic ? LEAF_TYPE : fieldTypeOf(field.type));
    const { listKeys: keys } = field;
    return { ...LEAF_TYPE, form: 'keyed', keys, keyDefaults: KEY_DEFAULTS, items };
  }
  if (field.atomic) return LEAF_TYPE;
  if (field.shape === 'map') {
    return { ...LEAF_TYPE, form: 'map', field: () => fieldTypeOf(field.type) };
  }
  return fieldTypeOf(field.type);
}

/** The path element of an item in a set or keyed list; an error message if the item has no path element. */
export function itemElement(
  type: FieldType,
  item: unknown,
): { readonly element: string } | { readonly problem: string } {
  if (type.form === 'set') {
    if (item !== null && typeof item !== 'object') return { element: valueElement(item) };
    return { problem: 'a set may only hold scalars' };
  }
  if (!isObject(item))
    return { problem: 'associative list with keys may not have non-map elements' };
  const keys: [string, unknown][] = [];
  for (const key of type.keys) {
    const value = item[key] ?? type.keyDefaults?.[key];
    if (value === undefined) {
      return {
        problem: `associative list with keys has an element that omits key field ${JSON.stringify(key)} (and doesn't have default value)`,
      };
    }
    keys.push([key, value]);
  }
  return { element: keyElement(keys) };
}

/** The list items by path element, in order. Items without a path element are omitted. */
export function itemsByElement(
  type: FieldType,
  list: readonly unknown[],
): ReadonlyMap<string, readonly unknown[]> {
  const items = new Map<string, unknown[]>();
  for (const item of list) {
    const found = itemElement(type, item);
    if (!('element' in found)) continue;
    items.getOrInsert(found.element, []).push(item);
  }
  return items;
}

/** The fields of an object by path element, without missing values. */
export const entriesByElement = (
  object: Readonly<Record<string, unknown>>,
): (readonly [string, string, unknown])[] =>
  Object.entries(object).flatMap(([name, value]) =>
    value === undefined ? [] : [[fieldElement(name), name, value] as const],
  );

export const isListForm = ({ form }: FieldType): boolean => form === 'set' || form === 'keyed';
export const isObjectForm = ({ form }: FieldType): boolean => form === 'struct' || form === 'map';
