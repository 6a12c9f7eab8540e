// Validates embedded resources, such as a template: they need a kind, an apiVersion, and valid metadata.

import type { ObjectMeta } from 'kubernetes-types/meta/v1.d.ts';
import { invalid, required, type FieldError } from '../rules/field-errors.ts';
import { validateBareFinalizers, validateMetadata } from '../rules/meta-validation.ts';
import { label1035Problems, pathSegmentProblems } from '../../values/name-rules.ts';
import { isResource, schemaOfField, type StructuralSchema } from './structural-schema.ts';

type Fields = Readonly<Record<string, unknown>>;

const textErrors = (path: string, value: unknown): readonly FieldError[] =>
  value === undefined
    ? [required(path)]
    : typeof value !== 'string'
      ? [invalid(path, value, 'must be a string')]
      : value === ''
        ? [invalid(path, value, 'must not be empty')]
        : [];

function identityErrors({ apiVersion, kind, metadata }: Fields, path: string) {
  const errors = [
    ...textErrors(`${path}.apiVersion`, apiVersion),
    ...textErrors(`${path}.kind`, kind),
  ];
  if (typeof apiVersion === 'string' && apiVersion.split('/').length > 2) {
    errors.push(
      invalid(`${path}.apiVersion`, apiVersion, `unexpected GroupVersion string: ${apiVersion}`),
    );
  }
  const problems =
    typeof kind === 'string' && kind !== '' ? label1035Problems(kind.toLowerCase()) : [];
  if (problems.length > 0) {
    const message = `may have mixed case, but should otherwise match: ${problems.join(',')}`;
    errors.push(invalid(`${path}.kind`, kind, message));
  }
  if (metadata === undefined) return errors;
  // An embedded resource does not exist by itself yet, so it needs no name.
  const { name = '', namespace = '', ...rest } = metadata as ObjectMeta;
  const named = { ...rest, namespace, name: name === '' ? 'unnamed' : name };
  const found = validateMetadata(
    named,
    namespace !== '',
    pathSegmentProblems,
    validateBareFinalizers,
  );
  return [...errors, ...found.map((error) => ({ ...error, path: `${path}.${error.path}` }))];
}

/** Validates the embedded resources in a value. */
export function embeddedErrors(
  schema: StructuralSchema | undefined,
  value: unknown,
  path = '',
): readonly FieldError[] {
  if (schema === undefined || typeof value !== 'object' || value === null) return [];
  if (Array.isArray(value)) {
    return value.flatMap((item, i) => embeddedErrors(schema.items, item, `${path}[${i}]`));
  }
  const own = isResource(schema) ? identityErrors(value as Fields, path) : [];
  const inner = Object.entries(value).flatMap(([name, field]) =>
    embeddedErrors(schemaOfField(schema, name), field, path === '' ? name : `${path}.${name}`),
  );
  return [...own, ...inner];
}
