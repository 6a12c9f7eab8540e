// Reads a client's input as an object of a kind: returns it in the form of its schema, or the errors.

import { formatFieldErrors, type FieldError } from './rules/field-errors.ts';
import { apiVersionOf } from './kind-table.ts';
import type { NamedKind } from './kind-definition.ts';
import type { KindId, KindNames, KubernetesObject, ObjectTypes } from './kinds.ts';
import { checkAgainstSchema, type SchemaVerdict } from './schema/schema-validation.ts';

/** The text about an unknown field, in Kubernetes' words. */
export const unknownField = (path: string): string => `unknown field ${JSON.stringify(path)}`;

/** What happens to unknown fields: they are refused, or dropped with or without a warning. */
export type FieldValidation = 'Strict' | 'Warn' | 'Ignore';

export type Prepared<K extends KindId> =
  | {
      readonly ok: true;
      readonly object: ObjectTypes[K];
      /** The texts of `Warning:` headers. */
      readonly warnings: readonly string[];
    }
  | {
      readonly ok: false;
      /** The paths of the unknown fields, if there are no other errors. */
      readonly unknownFields?: readonly string[];
      /** malformed: it cannot be parsed as this kind (400). invalid: it violates a rule (422). */
      readonly reason: 'malformed' | 'invalid';
      readonly errors: readonly FieldError[];
      /** The parsed object, if it is well-formed but invalid. */
      readonly object?: KubernetesObject;
      /** All errors in one text, as in Kubernetes' Status. */
      readonly message: string;
    };

export interface Read<K extends KindId> {
  readonly ok: true;
  readonly object: ObjectTypes[K];
  readonly missing: readonly FieldError[];
  readonly warnings: readonly string[];
}

/** The errors for required fields that are still missing after defaulting, unless their parent object was dropped. */
export const stillMissing = ({ missing }: Pick<Read<KindId>, 'missing'>, object: object) =>
  missing.filter(({ path }) => {
    let holder: unknown;
    let value: unknown = object;
    for (const [, name, key] of path.matchAll(/([^.[\]]+)|\[([^\]]*)\]?/g)) {
      holder = value;
      value = (holder as Readonly<Record<string, unknown>> | undefined)?.[name ?? key!];
    }
    return holder !== undefined && (value === undefined || value === '');
  });

/** Returns a copy in the form of its kind's schema. */
export function readObject<K extends KindId>(
  { schema, names }: Pick<NamedKind<K>, 'schema' | 'names'>,
  given: unknown,
  fieldValidation: FieldValidation,
): Read<K> | (Prepared<K> & { ok: false }) {
  const { kind } = names;
  const checked =
    typeof schema === 'string' ? checkAgainstSchema(schema, given) : schema.read(given);
  const malformed = [...checked.malformed, ...kindErrors(checked, names)];
  const unknown = checked.unknownFields.map(unknownField);
  if (malformed.length > 0) {
    return {
      ok: false,
      reason: 'malformed',
      errors: malformed,
      message: `${kind} in version ${JSON.stringify(names.version)} cannot be handled as a ${kind}: ${formatFieldErrors(malformed)}`,
    };
  }
  if (fieldValidation === 'Strict' && unknown.length > 0) {
    return {
      ok: false,
      reason: 'malformed',
      errors: checked.unknownFields.map((path, i) => ({
        path,
        reason: 'FieldValueNotSupported',
        message: unknown[i]!,
      })),
      unknownFields: checked.unknownFields,
      message: `strict decoding error: ${unknown.join(', ')}`,
    };
  }
  return {
    ok: true,
    object: checked.value as ObjectTypes[K],
    missing: checked.missing,
    warnings: fieldValidation === 'Warn' ? unknown : [],
  };
}

function kindErrors(
  { value }: SchemaVerdict,
  names: Pick<KindNames, 'group' | 'kind' | 'version'>,
): readonly FieldError[] {
  const object = value as { apiVersion?: string; kind?: string };
  const wanted = { apiVersion: apiVersionOf(names), kind: names.kind };
  const errors: FieldError[] = [];
  for (const field of ['apiVersion', 'kind'] as const) {
    const found = object[field];
    if (found === undefined || found === '') object[field] = wanted[field];
    else if (found !== wanted[field]) {
      const message = `Invalid value: ${JSON.stringify(found)}: must be ${wanted[field]}`;
      errors.push({ path: field, reason: 'FieldValueInvalid', value: found, message });
    }
  }
  return errors;
}

/** The result for an object that violates rules. */
export function invalidObject(
  { kind, group }: Pick<KindNames, 'kind' | 'group'>,
  object: KubernetesObject,
  errors: readonly FieldError[],
): Prepared<KindId> & { ok: false } {
  const resource = group === '' ? kind : `${kind}.${group}`;
  const name = JSON.stringify(object.metadata?.name ?? '');
  const message = `${resource} ${name} is invalid: ${formatFieldErrors(errors)}`;
  return { ok: false, reason: 'invalid', errors, message, object };
}

/**
 * Removes errors that both the schema and the kind's rules report. The rules' error is kept, as it is more specific.
 */
export function withoutRepeats(errors: readonly FieldError[]): readonly FieldError[] {
  const found = new Map<string, FieldError>();
  const isMissing = ({ reason }: FieldError): boolean => reason === 'FieldValueRequired';
  const refused = new Set(errors.filter((error) => !isMissing(error)).map(({ path }) => path));
  for (const error of errors) {
    const { path, message } = error;
    if (isMissing(error) && refused.has(path)) continue;
    const mark = isMissing(error) ? `${path} required` : `${path} ${message}`;
    if ((found.get(mark)?.message.length ?? -1) < message.length) found.set(mark, error);
  }
  return [...found.values()];
}
