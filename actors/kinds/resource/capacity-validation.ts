// Validates how the capacity of a device may be divided. Pure.

import { forbidden, invalid, required, tooMany, type FieldError } from '../rules/field-errors.ts';
import { parseQuantity } from '../../values/quantity.ts';
import type { CapacityPolicy, CapacityRange } from './device-kinds.ts';
import type { Errors } from './device-rules.ts';

const VALUES_LIMIT = 10;

/** The schema has already validated the quantity. */
const nanosOf = (text: string): bigint => parseQuantity(text)?.nanos ?? 0n;

/** `whole` is the capacity of the device. */
export function validateCapacityPolicy(
  whole: string,
  policy: CapacityPolicy,
  path: string,
): Errors {
  const { default: usual, validValues = [], validRange } = policy;
  if (validValues.length > 0 && validRange !== undefined) {
    const detail =
      'exactly one policy can be specified, cannot specify "validValues" and "validRange" at the same time';
    return [forbidden(path, detail)];
  }
  const field = validRange === undefined ? 'validValues' : 'validRange';
  if (validValues.length === 0 && validRange === undefined) return [];
  if (usual === undefined) {
    return [required(`${path}.default`, `required when ${field} is defined`)];
  }
  return validRange === undefined
    ? validateValues(whole, usual, validValues, `${path}.validValues`)
    : validateRange(whole, usual, validRange, `${path}.validRange`);
}

function validateValues(
  whole: string,
  usual: string,
  values: readonly string[],
  path: string,
): Errors {
  if (values.length > VALUES_LIMIT) return [tooMany(path, values.length, VALUES_LIMIT)];
  const errors: FieldError[] = [];
  for (const [i, value] of values.entries()) {
    const at = `${path}[${i}]`;
    if (i > 0 && nanosOf(values[i - 1]!) > nanosOf(value)) {
      errors.push(invalid(at, value, 'values must be sorted in ascending order'));
    }
    if (nanosOf(value) > nanosOf(whole)) {
      errors.push(invalid(at, value, `option is larger than capacity value: ${whole}`));
    }
  }
  if (!values.some((value) => nanosOf(value) === nanosOf(usual))) {
    const detail = 'default value is not valid according to the requestPolicy';
    errors.push(invalid(path, usual, detail));
  }
  return errors;
}

function validateRange(
  whole: string,
  usual: string,
  { min, max, step }: CapacityRange,
  path: string,
): Errors {
  if (min === undefined) return [required(`${path}.min`, 'required when validRange is defined')];
  const errors: FieldError[] = [];
  const check = (field: string, value: string, isInvalid: boolean, detail: string): void => {
    if (isInvalid) errors.push(invalid(`${path}.${field}`, value, detail));
  };
  const least = nanosOf(min);
  const most = nanosOf(max ?? whole);
  const chosen = nanosOf(usual);
  check('min', min, least > nanosOf(whole), `min is larger than capacity value: ${whole}`);
  check('min', usual, chosen < least, `default is less than min: ${min}`);
  if (max !== undefined) {
    check('max', min, least > most, `min is larger than max: ${max}`);
    check('max', max, most > nanosOf(whole), `max is larger than capacity value: ${whole}`);
    check('max', usual, chosen > most, `default is more than max: ${max}`);
  }
  if (step === undefined) return errors;
  const size = nanosOf(step);
  if (size <= 0n) return [...errors, invalid(`${path}.step`, step, 'must be greater than zero')];
  const beyond = `one step is larger than capacity value: ${whole}`;
  check('step', step, least + size > nanosOf(whole), beyond);
  for (const value of [usual, ...(max === undefined ? [] : [max])]) {
    const detail = `value is not a multiple of a given step (${step}) from (${min})`;
    check('step', value, (nanosOf(value) - least) % size !== 0n, detail);
  }
  return errors;
}
