// Validates a number of pods that may also be a percentage, such as maxUnavailable.

import { invalid, type FieldError } from '../rules/field-errors.ts';
import { notNegative } from '../rules/field-rules.ts';

/** A missing value counts as zero. */
export const isZeroShare = (share: number | string | undefined): boolean =>
  share === undefined || Number.parseInt(String(share), 10) === 0;

/** Validates a number of pods or a percentage. */
export function validateShare(
  path: string,
  share: number | string | undefined,
  mostPercent?: number,
): readonly FieldError[] {
  if (typeof share !== 'string') return notNegative(path, share);
  if (!/^[0-9]+%$/.test(share)) {
    const detail =
      "a valid percent string must be a numeric string followed by an ending '%' (e.g. '1%',  or '93%', regex used for validation is '[0-9]+%')";
    return [invalid(path, share, detail)];
  }
  return mostPercent !== undefined && Number.parseInt(share, 10) > mostPercent
    ? [invalid(path, share, 'must not be greater than 100%')]
    : [];
}
