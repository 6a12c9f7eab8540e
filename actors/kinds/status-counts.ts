// Validates the counts in a status, such as readyReplicas.

import { invalid, type FieldError } from './rules/field-errors.ts';
import { notNegative } from './rules/field-rules.ts';

type Errors = readonly FieldError[];

/** Counts cannot be negative, and collisionCount cannot decrease. */
export function validateCounts<F extends string>(
  status: { readonly [K in F]?: number } | undefined,
  fields: readonly F[],
  oldCollisionCount?: number,
): Errors {
  const errors = fields.flatMap((field) => notNegative(`status.${field}`, status?.[field]));
  const { collisionCount } = (status ?? {}) as { readonly collisionCount?: number };
  if (oldCollisionCount === undefined || (collisionCount ?? -1) >= oldCollisionCount) return errors;
  const found = collisionCount ?? null;
  return [...errors, invalid('status.collisionCount', found, 'cannot be decremented')];
}

/** A count of some replicas, such as the ready replicas, cannot be greater than the total. */
export function notMoreThan<F extends string, W extends string>(
  status: { readonly [K in F | W]?: number } | undefined,
  part: F,
  whole: W,
): Errors {
  const found = status?.[part] ?? 0;
  return found <= (status?.[whole] ?? 0)
    ? []
    : [invalid(`status.${part}`, found, `cannot be greater than status.${whole}`)];
}
