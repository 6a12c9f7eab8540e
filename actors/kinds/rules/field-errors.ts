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

export const invalid = (path: string, value: unknown, detail: string): FieldError => ({
  path,
  reason: 'FieldValueInvalid',
  value,
  message: `Invalid value: ${show(value)}: ${detail}`,
});

/** For a value that would say too much. */
export const invalidWithout = (path: string, detail: string): FieldError => ({
  path,
  reason: 'FieldValueInvalid',
  message: `Invalid value: ${detail}`,
});

export const wrongType = (path: string, value: unknown, wanted: string): FieldError => ({
  path,
  reason: 'FieldValueTypeInvalid',
  value,
  message: `Invalid value: ${show(value)}: must be of type ${wanted}`,
});

export const required = (path: string, detail = ''): FieldError => ({
  path,
  reason: 'FieldValueRequired',
  message: detail === '' ? 'Required value' : `Required value: ${detail}`,
});

export const forbidden = (path: string, detail: string): FieldError => ({
  path,
  reason: 'FieldValueForbidden',
  message: `Forbidden: ${detail}`,
});

export const duplicate = (path: string, value: unknown): FieldError => ({
  path,
  reason: 'FieldValueDuplicate',
  value,
  message: `Duplicate value: ${show(value)}`,
});

export const notFound = (path: string, value: unknown): FieldError => ({
  path,
  reason: 'FieldValueNotFound',
  value,
  message: `Not found: ${show(value)}`,
});

export const tooLong = (path: string, limit: number): FieldError => ({
  path,
  reason: 'FieldValueTooLong',
  message: `Too long: may not be more than ${limit} bytes`,
});

export const tooMany = (path: string, found: number, limit: number): FieldError => ({
  path,
  reason: 'FieldValueTooMany',
  value: found,
  message: `Too many: ${found}: must have at most ${limit} ${limit === 1 ? 'item' : 'items'}`,
});

/** Lists the supported values in their given order. */
export const notAmong = (
  path: string,
  value: unknown,
  supported: readonly string[],
): FieldError => ({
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

/** Joins errors as Kubernetes does: a single one as it is, several in brackets. */
export function formatFieldErrors(errors: readonly FieldError[]): string {
  const texts = [...new Set(errors.map(formatFieldError))];
  return texts.length === 1 ? texts[0]! : `[${texts.join(', ')}]`;
}

/** Longer values are shortened in messages. */
const SHOWN_CHARACTERS = 1_000;

function show(value: unknown): string {
  const text = JSON.stringify(value) ?? 'null';
  return text.length > SHOWN_CHARACTERS ? `${text.slice(0, SHOWN_CHARACTERS)}…` : text;
}
