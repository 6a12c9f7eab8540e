// A default must be a value that the schema accepts, or each object without the field would be refused.

import { embeddedErrors } from '../custom/embedded-resources.ts';
import { isFullyKnown } from '../custom/object-pruning.ts';
import { compileRules, ruleErrors } from '../custom/object-rules.ts';
import type { StructuralSchema } from '../custom/structural-schema.ts';
import { uniquenessErrors } from '../custom/unique-items.ts';
import { schemaErrors } from '../custom/value-checks.ts';
import { invalid } from '../rules/field-errors.ts';
import type { FieldError } from '../rules/field-errors.ts';
import type { SchemaPosition } from './schema-position.ts';

export function defaultErrors(
  schema: StructuralSchema,
  position: SchemaPosition,
): readonly FieldError[] {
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
