// Validates that the replica counts in a custom resource are numbers that a Scale can hold.

import { invalid } from '../rules/field-errors.ts';
import type { FieldError } from '../rules/field-errors.ts';
import { fieldAt } from '../scale-paths.ts';
import type { ScalePaths } from '../scale-paths.ts';

const REPLICAS_LIMIT = 2 ** 31 - 1;

function replicasError(object: object, path: readonly string[]): readonly FieldError[] {
  const value = fieldAt(object, path);
  if (value === undefined) return [];
  const at = `.${path.join('.')}`;
  if (!Number.isInteger(value)) {
    return [invalid(at, value, `${at} accessor error: it must be a whole number`)];
  }
  if (Number(value) < 0) return [invalid(at, value, 'should be a non-negative integer')];
  return Number(value) > REPLICAS_LIMIT
    ? [invalid(at, value, `should be less than or equal to ${REPLICAS_LIMIT}`)]
    : [];
}

export function scaleProblems(
  object: object,
  scale: ScalePaths | undefined,
): readonly FieldError[] {
  if (scale === undefined) return [];
  const selector = scale.selector === undefined ? undefined : fieldAt(object, scale.selector);
  const at = `.${(scale.selector ?? []).join('.')}`;
  const isText = selector === undefined || typeof selector === 'string';
  return [
    ...replicasError(object, scale.wanted),
    ...replicasError(object, scale.present),
    ...(isText ? [] : [invalid(at, selector, `${at} accessor error: it must be a string`)]),
  ];
}
