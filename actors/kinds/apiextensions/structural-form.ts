// Structural schemas: each field's type is declared in exactly one place, and `anyOf` and the like only add
// constraints. Only then are an object's fields known.

import { userPattern } from '../../values/user-pattern.ts';
import type { WrittenSchema } from '../custom/structural-schema.ts';
import { forbidden, invalid, required, type FieldError } from '../rules/field-errors.ts';
import { sameJson } from '../values/canonical-json.ts';
import type { SchemaPosition } from './schema-position.ts';

type Errors = readonly FieldError[];

const INT_OR_STRING = [{ type: 'integer' }, { type: 'string' }];

const isWhole = (schema: WrittenSchema, { isRoot }: SchemaPosition): boolean =>
  isRoot || schema['x-kubernetes-embedded-resource'] === true;

function typeErrors(schema: WrittenSchema, position: SchemaPosition): Errors {
  const { path, isRoot } = position;
  const { type = '' } = schema;
  const at = `${path}.type`;
  if (schema['x-kubernetes-embedded-resource'] === true && type !== 'object') {
    const why = 'must be object if x-kubernetes-embedded-resource is true';
    return [type === '' ? required(at, why) : invalid(at, type, why)];
  }
  if (isRoot && type !== '' && type !== 'object') {
    return [invalid(at, type, 'must be object at the root')];
  }
  const isFree =
    schema['x-kubernetes-int-or-string'] === true ||
    schema['x-kubernetes-preserve-unknown-fields'] === true;
  if (type !== '' || isFree) return [];
  const where = isRoot
    ? 'at the root'
    : path.endsWith('.items')
      ? 'for specified array items'
      : 'for specified object fields';
  return [required(at, `must not be empty ${where}`)];
}

/** A schema for `metadata` may only constrain `name` and `generateName`. */
const isBareMetadata = ({ properties, type: _type, default: _default, ...rest }: WrittenSchema) =>
  Object.keys(rest).length === 0 &&
  Object.keys(properties ?? {}).every((name) => name === 'name' || name === 'generateName');

function identityErrors(schema: WrittenSchema, position: SchemaPosition): Errors {
  const { metadata, ...fields } = schema.properties ?? {};
  const errors: FieldError[] = [];
  for (const name of ['apiVersion', 'kind']) {
    const type = Object.hasOwn(fields, name) ? (fields[name]!.type ?? '') : 'string';
    if (type !== 'string') {
      errors.push(invalid(`${position.path}.properties[${name}].type`, type, 'must be string'));
    }
  }
  if (metadata === undefined) return errors;
  const at = `${position.path}.properties[metadata]`;
  if (metadata.type !== 'object') {
    errors.push(invalid(`${at}.type`, metadata.type ?? '', 'must be object'));
  }
  if (position.isRoot && !isBareMetadata(metadata)) {
    const why =
      'must not specify anything other than name and generateName, but metadata is implicitly specified';
    errors.push(forbidden(at, why));
  }
  return errors;
}

function extensionErrors(schema: WrittenSchema, position: SchemaPosition): Errors {
  const { path, isRoot } = position;
  const errors: FieldError[] = [];
  const isEmbedded = schema['x-kubernetes-embedded-resource'] === true;
  const preservesUnknown = schema['x-kubernetes-preserve-unknown-fields'] === true;
  if (schema['x-kubernetes-int-or-string'] === true) {
    const why = 'must be false if x-kubernetes-int-or-string is true';
    if (preservesUnknown)
      errors.push(invalid(`${path}.x-kubernetes-preserve-unknown-fields`, true, why));
    if (isEmbedded) errors.push(invalid(`${path}.x-kubernetes-embedded-resource`, true, why));
  }
  if (isEmbedded && !preservesUnknown && schema.properties === undefined) {
    const why =
      'must not be empty if x-kubernetes-embedded-resource is true without x-kubernetes-preserve-unknown-fields';
    errors.push(required(`${path}.properties`, why));
  }
  if (schema.additionalProperties !== undefined && (isRoot || isEmbedded)) {
    const why = isRoot
      ? 'must not be used at the root'
      : 'must not be used if x-kubernetes-embedded-resource is set';
    errors.push(forbidden(`${path}.additionalProperties`, why));
  }
  return errors;
}

/** Keywords that are forbidden inside `allOf`, `anyOf`, `oneOf` and `not`, each with its error message. */
const SPINE_WORDS: Readonly<Record<string, string>> = {
  type: 'must be empty to be structural',
  additionalProperties: 'must be undefined to be structural',
  default: 'must be undefined to be structural',
  title: 'must be empty to be structural',
  description: 'must be empty to be structural',
  nullable: 'must be false to be structural',
  'x-kubernetes-preserve-unknown-fields': 'must be false to be structural',
  'x-kubernetes-embedded-resource': 'must be false to be structural',
  'x-kubernetes-int-or-string': 'must be false to be structural',
  'x-kubernetes-list-map-keys': 'must be empty to be structural',
  'x-kubernetes-list-type': 'must be undefined to be structural',
  'x-kubernetes-map-type': 'must be undefined to be structural',
  'x-kubernetes-validations': 'must be empty to be structural',
};

function conditionErrors(schema: WrittenSchema, path: string): Errors {
  const errors = Object.entries(SPINE_WORDS)
    .filter(([keyword]) => keyword in schema)
    .map(([keyword, why]) => forbidden(`${path}.${keyword}`, why));
  if (Object.hasOwn(schema.properties ?? {}, 'metadata')) {
    const why = 'must not be specified in a nested context';
    errors.push(forbidden(`${path}.properties[metadata]`, why));
  }
  return errors;
}

/** Every field that `anyOf` or a similar keyword mentions must also be declared in the schema itself. */
function completenessErrors(
  condition: WrittenSchema,
  spine: WrittenSchema | undefined,
  at: string,
  path: string,
): Errors {
  if (spine === undefined) return [required(at, `because it is defined in ${path}`)];
  const { items, not } = condition;
  const errors: FieldError[] = [];
  if (items !== undefined) {
    errors.push(...completenessErrors(items, spine.items, `${at}.items`, `${path}.items`));
  }
  for (const [name, field] of Object.entries(condition.properties ?? {})) {
    const inner = Object.hasOwn(spine.properties ?? {}, name) ? spine.properties![name] : undefined;
    const below = `.properties[${name}]`;
    errors.push(...completenessErrors(field, inner, at + below, path + below));
  }
  if (not !== undefined) errors.push(...completenessErrors(not, spine, at, `${path}.not`));
  for (const keyword of ['allOf', 'anyOf', 'oneOf'] as const) {
    for (const [i, one] of (condition[keyword] ?? []).entries()) {
      errors.push(...completenessErrors(one, spine, at, `${path}.${keyword}[${i}]`));
    }
  }
  return errors;
}

/** Matches the legacy way to declare int-or-string: with `integer` and `string` types inside `anyOf`. */
const isOldIntOrString = (schemas: readonly WrittenSchema[] | undefined): boolean =>
  sameJson(schemas, INT_OR_STRING);

/** Validates a schema's `allOf`, `anyOf`, `oneOf` and `not`, including the ones nested in them. */
function conditionsAt(schema: WrittenSchema, path: string): Errors {
  const errors: FieldError[] = [];
  const visit = (condition: WrittenSchema, at: string, skipsAnyOf: boolean): void => {
    errors.push(...conditionErrors(condition, at));
    if (condition.items !== undefined) visit(condition.items, `${at}.items`, false);
    for (const [name, field] of Object.entries(condition.properties ?? {})) {
      visit(field, `${at}.properties[${name}]`, false);
    }
    visitAll(condition, at, skipsAnyOf);
  };
  const visitAll = (of: WrittenSchema, at: string, skipsAnyOf: boolean): void => {
    if (!skipsAnyOf) (of.anyOf ?? []).forEach((one, i) => visit(one, `${at}.anyOf[${i}]`, false));
    (of.allOf ?? []).forEach((one, i) =>
      visit(one, `${at}.allOf[${i}]`, of === schema && i === 0 && isOldIntOrString(one.anyOf)),
    );
    (of.oneOf ?? []).forEach((one, i) => visit(one, `${at}.oneOf[${i}]`, false));
    if (of.not !== undefined) visit(of.not, `${at}.not`, false);
    const problem = patternProblem(of);
    if (problem !== undefined) errors.push(invalid(`${at}.pattern`, of.pattern, problem));
  };
  visitAll(schema, path, isOldIntOrString(schema.anyOf));
  return errors;
}

/** Kubernetes checks completeness only for the root schema, not for nested schemas. */
function rootCompletenessErrors(schema: WrittenSchema, path: string): Errors {
  const { allOf = [], anyOf = [], oneOf = [], not } = schema;
  return completenessErrors({ allOf, anyOf, oneOf, ...(not && { not }) }, schema, path, path);
}

function patternProblem({ pattern = '' }: WrittenSchema): string | undefined {
  const compiled = pattern === '' ? undefined : userPattern(pattern);
  return compiled?.ok === false
    ? `must be a valid regular expression, but isn't: ${compiled.problem}`
    : undefined;
}

/** Why a schema is not structural. Nested schemas are checked separately. */
export function structuralErrors(schema: WrittenSchema, position: SchemaPosition): Errors {
  const { path } = position;
  const isListOfNothing = schema.type === 'array' && schema.items === undefined;
  return [
    ...(isListOfNothing ? [required(`${path}.items`, 'must be specified')] : []),
    ...typeErrors(schema, position),
    ...extensionErrors(schema, position),
    ...(isWhole(schema, position) ? identityErrors(schema, position) : []),
    ...conditionsAt(schema, path),
    ...(position.isRoot ? rootCompletenessErrors(schema, path) : []),
  ];
}
