// Validates the schema of one version of a definition.

import type { WrittenSchema, StructuralSchema } from '../custom/structural-schema.ts';
import { forbidden, invalid, type FieldError } from '../rules/field-errors.ts';
import { embeddedErrors } from '../custom/embedded-resources.ts';
import { isFullyKnown } from '../custom/object-pruning.ts';
import { compileRules, ruleErrors } from '../custom/object-rules.ts';
import { uniquenessErrors } from '../custom/unique-items.ts';
import { schemaErrors } from '../custom/value-checks.ts';
import { ruleVerdict, totalCostErrors } from './rule-validation.ts';
import { schemaFormErrors } from './schema-form.ts';
import { placedSchemas, type SchemaPosition } from './schema-position.ts';
import { structuralErrors } from './structural-form.ts';

/**
 * The keywords allowed at the schema's root with a status subresource. The status is then validated by its own schema
 * alone, so the root must not constrain it.
 */
const ROOT_KEYWORDS: ReadonlySet<string> = new Set([
  'description',
  'type',
  'format',
  'title',
  'maximum',
  'exclusiveMaximum',
  'minimum',
  'exclusiveMinimum',
  'maxLength',
  'minLength',
  'pattern',
  'maxItems',
  'minItems',
  'uniqueItems',
  'multipleOf',
  'required',
  'items',
  'properties',
  'externalDocs',
  'example',
  'x-kubernetes-preserve-unknown-fields',
  'x-kubernetes-validations',
]);

/** The most errors that are reported for one schema. */
const ERRORS_LIMIT = 100;

function rootErrors(schema: WrittenSchema, path: string, hasStatus: boolean) {
  const errors: FieldError[] = [];
  const foreign = Object.keys(schema).find((keyword) => !ROOT_KEYWORDS.has(keyword));
  if (hasStatus && foreign !== undefined) {
    const why = `only ${[...ROOT_KEYWORDS].join(' ')} fields are allowed at the root of the schema if the status subresource is enabled`;
    errors.push(invalid(path, foreign, why));
  }
  if (schema.nullable === true) {
    errors.push(forbidden(`${path}.nullable`, 'nullable cannot be true at the root'));
  }
  return errors;
}

/** A default must be a value that the schema accepts, or each object without the field would be refused. */
function defaultErrors(schema: StructuralSchema, position: SchemaPosition): readonly FieldError[] {
  const { default: value = null } = schema;
  if (value === null || position.isNested) return [];
  const at = `${position.path}.default`;
  const isKnown = position.ofIdentity || isFullyKnown(schema, value);
  const errors = [
    ...(isKnown ? [] : [invalid(at, value, 'must not have unknown fields')]),
    ...embeddedErrors(schema, value, at),
    ...schemaErrors(schema, value, undefined, at),
    ...uniquenessErrors(schema, value, at),
  ];
  const rules = errors.length > 0 ? undefined : compileRules(schema);
  return rules === undefined ? errors : ruleErrors(rules, value, undefined, at);
}

export function schemaProblems(
  schema: WrittenSchema,
  path: string,
  hasStatus: boolean,
): readonly FieldError[] {
  const errors = rootErrors(schema, path, hasStatus);
  const all = placedSchemas(schema, path);
  for (const { schema: one, position } of all) {
    errors.push(...schemaFormErrors(one, position));
    if (!position.isNested) errors.push(...structuralErrors(one, position));
  }
  // Defaults and CEL rules are checked only if the schema itself is valid.
  if (errors.length > 0) return errors.slice(0, ERRORS_LIMIT);
  for (const { schema: one, position } of all) errors.push(...defaultErrors(one, position));
  if (errors.length > 0) return errors.slice(0, ERRORS_LIMIT);
  const verdicts = all
    .filter((one) => one.schema['x-kubernetes-validations'] !== undefined)
    .map(ruleVerdict);
  const costs = verdicts.flatMap((verdict) => verdict.costs);
  const found = verdicts.flatMap((verdict) => verdict.errors);
  return [...found, ...totalCostErrors(costs, path)].slice(0, ERRORS_LIMIT);
}
