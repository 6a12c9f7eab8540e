// Validation errors of an object's fields, in the form and wording of Kubernetes' Status causes.

/** The `reason` in a Status cause. */
export type FieldErrorReason =
  | 'FieldValueDuplicate'
  | 'FieldValueForbidden'
  | 'FieldValueInvalid'
  | 'FieldValueNotFound'
  | 'FieldValueNotSupported'
  | 'FieldValueRequired'
  | 'FieldValueTooLong'
  | 'FieldValueTooMany'
  | 'FieldValueTypeInvalid';

export interface FieldError {
  /** Such as `spec.template.spec.containers[0].name`. */
  readonly path: string;
  readonly reason: FieldErrorReason;
  /** The invalid value; absent when the field is missing. */
  readonly value?: unknown;
  /** Such as `Invalid value: -1: must be greater than or equal to 0`, without the path. */
  readonly message: string;
}

/** The most errors that the rules of a built-in kind may find in one object. Each takes memory. */
const FOUND_LIMIT = 10_000;
/** How many errors are reported when validation stops at the error limit. */
const REPORTED_COUNT = 100;

class TooManyErrors extends Error {}

/** The errors made during the current call of `withErrorLimit`, which is synchronous. */
let made: FieldError[] | undefined;

function counted(error: FieldError): FieldError {
  if (made !== undefined && made.push(error) > FOUND_LIMIT) throw new TooManyErrors();
  return error;
}

/**
 * Runs a validation, but stops at the error limit. Then returns the first errors, plus an error that reports the limit.
 */
export function withErrorLimit(validate: () => readonly FieldError[]): readonly FieldError[] {
  const outer = made;
  const errors: FieldError[] = (made = []);
  try {
    return validate();
  } catch (error) {
    if (!(error instanceof TooManyErrors)) throw error;
    const message = `Too many: validation was stopped after ${FOUND_LIMIT} errors`;
    return [
      ...errors.slice(0, REPORTED_COUNT),
      { path: '<nil>', reason: 'FieldValueTooMany', message },
    ];
  } finally {
    made = outer;
  }
}

export const invalid = (path: string, value: unknown, detail: string): FieldError =>
  counted({
    path,
    reason: 'FieldValueInvalid',
    value,
    message: `Invalid value: ${show(value)}: ${detail}`,
  });

/** An "Invalid value" error that does not show the value. */
export const invalidWithout = (path: string, detail: string): FieldError =>
  counted({
    path,
    reason: 'FieldValueInvalid',
    message: `Invalid value: ${detail}`,
  });

export const wrongType = (path: string, value: unknown, wanted: string): FieldError =>
  counted({
    path,
    reason: 'FieldValueTypeInvalid',
    value,
    message: `Invalid value: ${show(value)}: must be of type ${wanted}`,
  });

export const required = (path: string, detail = ''): FieldError =>
  counted({
    path,
    reason: 'FieldValueRequired',
    message: detail === '' ? 'Required value' : `Required value: ${detail}`,
  });

export const forbidden = (path: string, detail: string): FieldError =>
  counted({
    path,
    reason: 'FieldValueForbidden',
    message: `Forbidden: ${detail}`,
  });

export const duplicate = (path: string, value: unknown): FieldError =>
  counted({
    path,
    reason: 'FieldValueDuplicate',
    value,
    message: `Duplicate value: ${show(value)}`,
  });

export const notFound = (path: string, value: unknown): FieldError =>
  counted({
    path,
    reason: 'FieldValueNotFound',
    value,
    message: `Not found: ${show(value)}`,
  });

export const tooLong = (path: string, limit: number): FieldError =>
  counted({
    path,
    reason: 'FieldValueTooLong',
    message: `Too long: may not be more than ${limit} bytes`,
  });

export const tooMany = (path: string, found: number, limit: number): FieldError =>
  counted({
    path,
    reason: 'FieldValueTooMany',
    value: found,
    message: `Too many: ${found}: must have at most ${limit} ${limit === 1 ? 'item' : 'items'}`,
  });

/** Lists the supported values in their given order. */
export const notAmong = (path: string, value: unknown, supported: readonly string[]): FieldError =>
  counted({
    path,
    reason: 'FieldValueNotSupported',
    value,
    message: `Unsupported value: ${show(value)}: supported values: ${supported.map((one) => JSON.stringify(one)).join(', ')}`,
  });

export const notSupported = (
  path: string,
  value: unknown,
  supported: readonly string[],
): FieldError => notAmong(path, value, supported.toSorted());

/** Path and message together, such as `spec.replicas: Invalid value: -1: must be …`. */
export const formatFieldError = ({ path, message }: FieldError): string => `${path}: ${message}`;

/** Joins the first errors as Kubernetes does: a single one as it is, several in brackets. */
export function formatFieldErrors(errors: readonly FieldError[]): string {
  const texts = [...new Set(errors.slice(0, REPORTED_COUNT).map(formatFieldError))];
  return texts.length === 1 ? texts[0]! : `[${texts.join(', ')}]`;
}

/** Longer values are shortened in messages. */
const SHOWN_CHARACTERS = 1_000;

/** Caches the shortened text of values, since many errors may show the same long list. */
const shortened = new WeakMap<object, string>();

function show(value: unknown): string {
  const isObject = typeof value === 'object' && value !== null;
  const known = isObject ? shortened.get(value) : undefined;
  if (known !== undefined) return known;
  const text =
    JSON.stringify(typeof value === 'string' ? value.slice(0, SHOWN_CHARACTERS) : value) ?? 'null';
  if (text.length <= SHOWN_CHARACTERS) return text;
  // A copy, since a substring would keep the whole text alive.
  const short = structuredClone(`${text.slice(0, SHOWN_CHARACTERS)}…`);
  if (isObject) shortened.set(value, short);
  return short;
}
