// Validates which keywords a schema may use, and which of them go together.

import type { ValidationRule } from 'kubernetes-types/apiextensions/v1.d.ts';
import { findField } from '../custom/field-path.ts';
import type { WrittenSchema } from '../custom/structural-schema.ts';
import { forbidden, invalid, notAmong, notSupported, required } from '../rules/field-errors.ts';
import type { FieldError } from '../rules/field-errors.ts';
import type { SchemaPosition } from './schema-position.ts';

type Errors = readonly FieldError[];

const TYPES = ['array', 'boolean', 'integer', 'number', 'object', 'string'];

/** JSON Schema keywords that Kubernetes does not support. */
const UNSUPPORTED = [
  'id',
  'additionalItems',
  'patternProperties',
  'definitions',
  'dependencies',
  '$ref',
] as const;

function keywordErrors(
  schema: WrittenSchema,
  { path, noDefault, ofIdentity }: SchemaPosition,
): Errors {
  const errors: FieldError[] = [];
  const { type = '' } = schema;
  if (type !== '' && !TYPES.includes(type)) {
    errors.push(notSupported(`${path}.type`, type, TYPES));
  }
  if (type === 'null') {
    const why = 'type cannot be set to null, use nullable as an alternative';
    errors.push(forbidden(`${path}.type`, why));
  }
  if (schema.default !== undefined && noDefault !== undefined) {
    errors.push(forbidden(`${path}.default`, `must not be set ${noDefault}`));
  }
  for (const keyword of UNSUPPORTED) {
    if (keyword in schema)
      errors.push(forbidden(`${path}.${keyword}`, `${keyword} is not supported`));
  }
  if (ofIdentity && schema['x-kubernetes-embedded-resource'] === true) {
    const at = `${path}.x-kubernetes-embedded-resource`;
    errors.push(forbidden(at, 'must not be used inside of resource meta'));
  }
  if ('uniqueItems' in schema) {
    const why = 'uniqueItems cannot be set to true since the runtime complexity becomes quadratic';
    errors.push(forbidden(`${path}.uniqueItems`, why));
  }
  const others = schema.additionalProperties;
  if (others !== undefined && others !== true && schema.properties !== undefined) {
    const why = 'additionalProperties and properties are mutual exclusive';
    errors.push(forbidden(`${path}.additionalProperties`, why));
  }
  if (schema['x-kubernetes-preserve-unknown-fields'] === false) {
    const at = `${path}.x-kubernetes-preserve-unknown-fields`;
    errors.push(invalid(at, false, 'must be true or undefined'));
  }
  return errors;
}

/** A keyword that applies only to values of one type. */
function needsType(path: string, type: string, wanted: string, keyword: string): Errors {
  const why = `must be ${wanted} if ${keyword} is specified`;
  if (type === wanted) return [];
  return [type === '' ? required(`${path}.type`, why) : invalid(`${path}.type`, type, why)];
}

const MAP_TYPES = ['atomic', 'granular'];
const LIST_TYPES = ['atomic', 'set', 'map'];

function mergeErrors(schema: WrittenSchema, { path }: SchemaPosition): Errors {
  const { type = '', items } = schema;
  const mapType = schema['x-kubernetes-map-type'];
  const listType = schema['x-kubernetes-list-type'];
  const keys = schema['x-kubernetes-list-map-keys'] ?? [];
  const errors: FieldError[] = [];
  if (mapType !== undefined) {
    errors.push(...needsType(path, type, 'object', 'x-kubernetes-map-type'));
    if (!MAP_TYPES.includes(mapType)) {
      errors.push(notSupported(`${path}.x-kubernetes-map-type`, mapType, MAP_TYPES));
    }
  }
  if (listType !== undefined) {
    errors.push(...needsType(path, type, 'array', 'x-kubernetes-list-type'));
    if (!LIST_TYPES.includes(listType)) {
      errors.push(notAmong(`${path}.x-kubernetes-list-type`, listType, LIST_TYPES));
    }
  }
  if (keys.length > 0 && listType !== 'map') {
    const at = `${path}.x-kubernetes-list-type`;
    const why = 'must be map if x-kubernetes-list-map-keys is non-empty';
    errors.push(listType === undefined ? required(at, why) : invalid(at, listType, why));
  }
  if (listType === 'map' && keys.length === 0) {
    const why = 'must not be empty if x-kubernetes-list-type is map';
    errors.push(required(`${path}.x-kubernetes-list-map-keys`, why));
  }
  if (listType === 'map' && items === undefined) {
    const why = 'must have a schema if x-kubernetes-list-type is map';
    errors.push(required(`${path}.items`, why));
  }
  if (items === undefined || (listType !== 'map' && listType !== 'set')) return errors;
  if (items.nullable === true) {
    const why = `cannot be nullable when x-kubernetes-list-type is ${listType}`;
    errors.push(forbidden(`${path}.items.nullable`, why));
  }
  return [
    ...errors,
    ...(listType === 'map' ? keyErrors(items, keys, path) : setErrors(items, path)),
  ];
}

/** Items of a set are compared as a whole. */
function setErrors(items: WrittenSchema, path: string): Errors {
  const why = 'must be atomic as item of a list with x-kubernetes-list-type=set';
  const list = items['x-kubernetes-list-type'] ?? 'atomic';
  const map = items['x-kubernetes-map-type'] ?? '';
  if (items.type === 'array' && list !== 'atomic') {
    return [invalid(`${path}.items.x-kubernetes-list-type`, list, why)];
  }
  return items.type === 'object' && map !== 'atomic'
    ? [invalid(`${path}.items.x-kubernetes-map-type`, map, why)]
    : [];
}

/** The key fields of a map list's items must always be present. */
function keyErrors(items: WrittenSchema, keys: readonly string[], path: string): Errors {
  const listKeys = `${path}.x-kubernetes-list-map-keys`;
  const errors: FieldError[] = [];
  if (items.type !== 'object') {
    const why = "must be object if parent array's x-kubernetes-list-type is map";
    return [...errors, invalid(`${path}.items.type`, items.type ?? '', why)];
  }
  if (new Set(keys).size < keys.length) {
    errors.push(invalid(listKeys, keys, 'must not contain duplicate entries'));
  }
  for (const key of keys) {
    const field = Object.hasOwn(items.properties ?? {}, key) ? items.properties![key] : undefined;
    const at = `${path}.items.properties[${key}]`;
    if (field === undefined) {
      errors.push(invalid(listKeys, keys, 'entries must all be names of item properties'));
      continue;
    }
    if (field.type === 'array' || field.type === 'object') {
      const why = "must be a scalar type if parent array's x-kubernetes-list-type is map";
      errors.push(invalid(`${at}.type`, field.type, why));
    }
    const why = 'this property is in x-kubernetes-list-map-keys, so it';
    if (!(items.required ?? []).includes(key) && field.default === undefined) {
      errors.push(
        required(`${at}.default`, `${why} must have a default or be a required property`),
      );
    }
    if (field.nullable === true) {
      errors.push(forbidden(`${at}.nullable`, `${why} cannot be nullable`));
    }
  }
  return errors;
}

const REASONS = [
  'FieldValueDuplicate',
  'FieldValueForbidden',
  'FieldValueInvalid',
  'FieldValueRequired',
];

const isBlank = (text: string | undefined): boolean => text !== undefined && text.trim() === '';
const hasBreaks = (text: string): boolean => /[\n\r]/.test(text.trim());

/** Validates the fields of a CEL rule. Its expressions are compiled later. */
function ruleFormErrors(schema: WrittenSchema, given: ValidationRule, path: string): Errors {
  const { rule, message, messageExpression, reason, fieldPath } = given;
  const errors: FieldError[] = [];
  if (isBlank(rule)) errors.push(required(`${path}.rule`, 'rule is not specified'));
  else if (isBlank(message)) {
    errors.push(invalid(`${path}.message`, message, 'must be non-empty if specified'));
  } else if (hasBreaks(message ?? '')) {
    errors.push(invalid(`${path}.message`, message, 'must not contain line breaks'));
  } else if (hasBreaks(rule) && message === undefined) {
    const why = 'message must be specified if rule contains line breaks';
    errors.push(required(`${path}.message`, why));
  }
  if (isBlank(messageExpression)) {
    const why = 'messageExpression must be non-empty if specified';
    errors.push(required(`${path}.messageExpression`, why));
  }
  if (reason !== undefined && !REASONS.includes(reason)) {
    errors.push(notSupported(`${path}.reason`, reason, REASONS));
  }
  if (fieldPath !== undefined && !findField(schema, fieldPath).ok) {
    errors.push(invalid(`${path}.fieldPath`, fieldPath, 'must be a valid path'));
  }
  return errors;
}

/** Validates one schema, without its nested schemas. */
export const schemaFormErrors = (schema: WrittenSchema, position: SchemaPosition): Errors => [
  ...keywordErrors(schema, position),
  ...mergeErrors(schema, position),
  ...(schema['x-kubernetes-validations'] ?? []).flatMap((rule, i) =>
    ruleFormErrors(schema, rule, `${position.path}.x-kubernetes-validations[${i}]`),
  ),
];
