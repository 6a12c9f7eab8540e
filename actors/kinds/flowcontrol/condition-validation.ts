// Validates the conditions of a FlowSchema or PriorityLevelConfiguration: each has a type, and none comes twice.

import { duplicate, required, type FieldError } from '../rules/field-errors.ts';
import { firstIndex } from '../values/first-index.ts';

export function validateConditionTypes(
  conditions: readonly { readonly type?: string }[] | undefined,
): readonly FieldError[] {
  const types = (conditions ?? []).map(({ type }) => type ?? '');
  return types.flatMap((type, i) => {
    const path = `status.conditions[${i}].type`;
    if (type === '') return [required(path)];
    return firstIndex(types, type) < i ? [duplicate(path, type)] : [];
  });
}
