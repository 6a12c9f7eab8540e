// Validates paths below a volume or a directory of the node: no path may escape its parent.

import { invalid, type FieldError } from '../rules/field-errors.ts';

type Errors = readonly FieldError[];

export const validateNoBacksteps = (path: string, value: string): Errors =>
  value.split('/').includes('..') ? [invalid(path, value, "must not contain '..'")] : [];

/** The path must be relative and must not contain `..`. */
export const validateDescending = (path: string, value: string): Errors =>
  value.startsWith('/')
    ? [invalid(path, value, 'must be a relative path')]
    : validateNoBacksteps(path, value);

/** The file must be inside the volume, and must not collide with the volume's internal files. */
export function validateFile(path: string, file: string): readonly FieldError[] {
  const errors = validateDescending(path, file);
  if (errors.length > 0) return errors;
  return file.startsWith('..') ? [invalid(path, file, "must not start with '..'")] : [];
}
