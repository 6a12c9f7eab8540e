// Validates values against an OpenAPI schema, with Kubernetes' error messages.

import { isObject, toInt64 } from '../../../runtime/index.ts';
import { sameJson } from '../values/canonical-json.ts';
import { lengthOf } from '../../cel/characters.ts';
import { userPattern } from '../../values/user-pattern.ts';
import { invalid, notAmong, required, tooLong, tooMany } from '../rules/field-errors.ts';
import type { FieldError } from '../rules/field-errors.ts';
import { earlierField, earlierItems, isUnchanged, type Earlier } from './earlier-value.ts';
import type { StructuralSchema } from './structural-schema.ts';
import { fitsFormat, isKnownFormat } from './text-formats.ts';

/** Errors about the whole value, such as those of `oneOf`, name their path only in their message. */
const NO_PATH = '<nil>';

/** `matches` counts the checks that passed. Of several alternatives, the best match's errors are reported. */
interface Verdict {
  readonly errors: readonly FieldError[];
  readonly matches: number;
}

type CheckValue = (schema: StructuralSchema) => Verdict;

/** No further items and fields of a value are validated after this many errors. */
const ERRORS_LIMIT = 100;

/**
 * The most checks of a value against a schema for one object. With `anyOf` and the like, a value is checked several
 * times.
 */
const STEPS_LIMIT = 1_000_000;
/** This many characters of a checked string count as one step. */
const STEP_LENGTH = 64;

interface Work {
  steps: number;
  /** Whether values that an update leaves unchanged are skipped. Their errors are never reported anyway. */
  readonly skipsUnchanged: boolean;
}

class TooManySteps extends Error {}

const said = (path: string, text: string): string => `${path} in body ${text}`;

const about = (path: string): string => (path === '' ? NO_PATH : path);

const wrong = (path: string, value: unknown, text: string): FieldError =>
  invalid(about(path), value, said(path, text));

const wrongAsWhole = (text: string): FieldError => invalid(NO_PATH, '', text);

function typeOf(value: unknown): string {
  if (value === null) return 'null';
  if (Array.isArray(value)) return 'array';
  if (typeof value !== 'number') return typeof value;
  return Number.isInteger(value) ? 'integer' : 'number';
}

/** Go's name of a number's type, which messages about formats end with. */
const goTypeOf = (type: string): string =>
  type === 'integer' ? 'int64' : type === 'number' ? 'float64' : '';

function typeError(schema: StructuralSchema, value: unknown, path: string): FieldError | undefined {
  const { type = '', format = '' } = schema;
  const types = schema['x-kubernetes-int-or-string'] === true ? ['integer', 'string'] : [type];
  const found = typeOf(value);
  if (types[0] === '' || (value === null && schema.nullable === true)) return undefined;
  if (types.includes(found) || (found === 'integer' && type === 'number')) return undefined;
  const isOfFormat = !['array', 'null', 'string'].includes(found) && isKnownFormat(type, format);
  const [wanted, got] = isOfFormat ? [format, goTypeOf(found)] : [types.join(','), found];
  const message = said(path, `must be of type ${wanted}: ${JSON.stringify(got)}`);
  return {
    path: about(path),
    reason: 'FieldValueTypeInvalid',
    value: got,
    message: `Invalid value: ${JSON.stringify(got)}: ${message}`,
  };
}

function textErrors(schema: StructuralSchema, text: string, path: string): readonly FieldError[] {
  const { type = '', format = '', maxLength, minLength, pattern = '' } = schema;
  const errors: FieldError[] = [];
  // Counting code points is skipped for most strings, whose UTF-16 length is already within the limit.
  if (maxLength !== undefined && text.length > maxLength && lengthOf(text) > maxLength) {
    errors.push(tooLong(about(path), maxLength));
  } else if (minLength !== undefined && lengthOf(text) < minLength) {
    errors.push(wrong(path, text, `should be at least ${minLength} chars long`));
  } else if (pattern !== '') {
    const compiled = userPattern(pattern);
    if (!compiled.ok) {
      const why = `${pattern}, but pattern is invalid: ${compiled.problem}`;
      errors.push(wrong(path, text, `should match '${why}'`));
    } else if (!compiled.test(text)) {
      errors.push(wrong(path, text, `should match '${pattern}'`));
    }
  }
  if (format !== '' && isKnownFormat(type, format) && !fitsFormat(text, format)) {
    const detail = said(path, `must be of type ${format}: ${JSON.stringify(text)}`);
    const message = `Invalid value: ${JSON.stringify(text)}: ${detail}`;
    errors.push({ path: about(path), reason: 'FieldValueTypeInvalid', value: text, message });
  }
  return errors;
}

const INT32_LIMIT = 2 ** 31;
/** How far a quotient may differ from an integer, as floats are not exact. */
const TOLERANCE = 1e-9;

function isMultiple(value: number, factor: number): boolean {
  const times = factor < 1 ? (1 / factor) * value : value / factor;
  return Math.abs(times - Math.round(times)) <= TOLERANCE * Math.max(1, Math.abs(times));
}

function numberErrors(
  schema: StructuralSchema,
  value: number,
  path: string,
): readonly FieldError[] {
  const { type, format = '', minimum, maximum, multipleOf } = schema;
  const errors: FieldError[] = [];
  const isWithin =
    toInt64(value) !== undefined &&
    (format !== 'int32' || (value < INT32_LIMIT && value >= -INT32_LIMIT));
  if (type === 'integer' && !isWithin) {
    const isKnown = isKnownFormat(type, format);
    const form = isKnown ? `with format ${format}` : '(default format)';
    errors.push(wrongAsWhole(`Checked value must be of type integer ${form} in ${path}`));
  }
  if (multipleOf !== undefined && !isMultiple(value, multipleOf)) {
    errors.push(wrong(path, value, `should be a multiple of ${multipleOf}`));
  }
  if (minimum !== undefined) {
    const isOpen = schema.exclusiveMinimum === true;
    const text = isOpen ? 'greater than' : 'greater than or equal to';
    if (isOpen ? value <= minimum : value < minimum) {
      errors.push(wrong(path, value, `should be ${text} ${minimum}`));
    }
  }
  if (maximum !== undefined) {
    const isOpen = schema.exclusiveMaximum === true;
    const text = isOpen ? 'less than' : 'less than or equal to';
    if (isOpen ? value >= maximum : value > maximum) {
      errors.push(wrong(path, value, `should be ${text} ${maximum}`));
    }
  }
  return errors;
}

function sizeErrors(
  path: string,
  size: number,
  what: 'items' | 'properties',
  least: number | undefined,
  most: number | undefined,
): readonly FieldError[] {
  if (least !== undefined && size < least) {
    return [wrong(path, size, `should have at least ${least} ${what}`)];
  }
  return most !== undefined && size > most ? [tooMany(about(path), size, most)] : [];
}

const merged = (...verdicts: readonly Verdict[]): Verdict => mergedOver(verdicts, (one) => one);

/** The merged verdict on all parts. Checking stops at the error limit. */
function mergedOver<T>(parts: readonly T[], check: (part: T, index: number) => Verdict): Verdict {
  const errors: FieldError[] = [];
  let matches = 0;
  for (let i = 0; i < parts.length && errors.length < ERRORS_LIMIT; i++) {
    const verdict = check(parts[i]!, i);
    matches += verdict.matches;
    errors.push(...verdict.errors);
  }
  return { errors, matches };
}

const verdictOf = (errors: readonly FieldError[]): Verdict => ({
  errors,
  matches: errors.length === 0 ? 1 : 0,
});

/** The alternative with the most matches. */
const bestOf = (verdicts: readonly Verdict[]): readonly Verdict[] =>
  verdicts.length === 0
    ? []
    : [verdicts.reduce((best, one) => (one.matches > best.matches ? one : best))];

function anyVerdict(
  schemas: readonly StructuralSchema[],
  check: CheckValue,
  path: string,
): Verdict {
  const failed: Verdict[] = [];
  for (const schema of schemas) {
    const verdict = check(schema);
    if (verdict.errors.length === 0) return verdict;
    failed.push(verdict);
  }
  const text = `${JSON.stringify(path)} must validate at least one schema (anyOf)`;
  return merged(verdictOf([wrongAsWhole(text)]), ...bestOf(failed));
}

function oneVerdict(
  schemas: readonly StructuralSchema[],
  check: CheckValue,
  path: string,
): Verdict {
  const verdicts = schemas.map(check);
  const valid = verdicts.filter(({ errors }) => errors.length === 0);
  if (valid.length === 1) return valid[0]!;
  const found =
    valid.length === 0 ? 'Found none valid' : `Found ${valid.length} valid alternatives`;
  const text = `${JSON.stringify(path)} must validate one and only one schema (oneOf). ${found}`;
  return merged(verdictOf([wrongAsWhole(text)]), ...(valid.length === 0 ? bestOf(verdicts) : []));
}

function allVerdict(
  schemas: readonly StructuralSchema[],
  check: CheckValue,
  path: string,
): Verdict {
  const verdicts = schemas.map(check);
  const valid = verdicts.filter(({ errors }) => errors.length === 0).length;
  if (valid === verdicts.length) return merged(...verdicts);
  const text = `${JSON.stringify(path)} must validate all the schemas (allOf)${valid === 0 ? '. None validated' : ''}`;
  return merged(...verdicts, verdictOf([wrongAsWhole(text)]));
}

function combined(schema: StructuralSchema, check: CheckValue, path: string): readonly Verdict[] {
  const { anyOf = [], oneOf = [], allOf = [], not } = schema;
  const verdicts: Verdict[] = [];
  if (anyOf.length > 0) verdicts.push(anyVerdict(anyOf, check, path));
  if (oneOf.length > 0) verdicts.push(oneVerdict(oneOf, check, path));
  if (allOf.length > 0) verdicts.push(allVerdict(allOf, check, path));
  if (not !== undefined && check(not).errors.length === 0) {
    const text = `${JSON.stringify(path)} must not validate the schema (not)`;
    verdicts.push(verdictOf([wrongAsWhole(text)]));
  }
  return verdicts;
}

function listVerdicts(
  schema: StructuralSchema,
  list: readonly unknown[],
  path: string,
  earlier: Earlier | undefined,
  work: Work,
): readonly Verdict[] {
  const { items, minItems, maxItems } = schema;
  const before = earlierItems(earlier);
  return [
    ...(items === undefined
      ? []
      : [
          mergedOver(list, (item, i) =>
            checkValue(items, item, `${path}[${i}]`, before(item), work),
          ),
        ]),
    verdictOf(sizeErrors(path, list.length, 'items', minItems, maxItems)),
  ];
}

function fieldVerdicts(
  schema: StructuralSchema,
  object: Readonly<Record<string, unknown>>,
  path: string,
  earlier: Earlier | undefined,
  work: Work,
): readonly Verdict[] {
  const { properties = {}, additionalProperties, minProperties, maxProperties } = schema;
  const names = Object.keys(object);
  const ofFields = mergedOver(names, (name) => {
    const field = Object.hasOwn(properties, name) ? properties[name] : additionalProperties;
    if (typeof field !== 'object') return { errors: [], matches: 0 };
    const at = path === '' ? name : `${path}.${name}`;
    return checkValue(field, object[name], at, earlierField(earlier, name), work);
  });
  work.steps += (names.length + (schema.required?.length ?? 0)) / STEP_LENGTH;
  const missing = (schema.required ?? []).filter((name) => !Object.hasOwn(object, name));
  const errors = missing
    .slice(0, ERRORS_LIMIT)
    .map((name) => required(path === '' ? name : `${path}.${name}`));
  const size = sizeErrors(path, names.length, 'properties', minProperties, maxProperties);
  return [verdictOf(size), ofFields, verdictOf(errors)];
}

/** Whether the value is among those that are allowed. */
const isAmong = (values: readonly unknown[], value: unknown): boolean =>
  typeof value === 'object' ? values.some((one) => sameJson(one, value)) : values.includes(value);

function enumErrors(schema: StructuralSchema, value: unknown, path: string): readonly FieldError[] {
  const { enum: values = [] } = schema;
  if (values.length === 0 || isAmong(values, value)) return [];
  const texts = values.map((one) => (typeof one === 'string' ? one : JSON.stringify(one)));
  return [notAmong(about(path), value, texts)];
}

function checkValue(
  schema: StructuralSchema,
  value: unknown,
  path: string,
  earlier: Earlier | undefined,
  work: Work,
): Verdict {
  if (work.skipsUnchanged && earlier !== undefined && isUnchanged(earlier, value))
    return verdictOf([]);
  const length = typeof value === 'string' ? value.length : 0;
  work.steps += 1 + (length + (schema.enum?.length ?? 0)) / STEP_LENGTH;
  if (work.steps > STEPS_LIMIT) throw new TooManySteps();
  const type = typeError(schema, value, path);
  const verdicts = [verdictOf(type === undefined ? [] : [type])];
  if (value !== null) {
    verdicts.push(
      ...combined(schema, (part) => checkValue(part, value, path, earlier, work), path),
    );
  }
  if (typeof value === 'string') verdicts.push(verdictOf(textErrors(schema, value, path)));
  if (typeof value === 'number') verdicts.push(verdictOf(numberErrors(schema, value, path)));
  if (Array.isArray(value)) verdicts.push(...listVerdicts(schema, value, path, earlier, work));
  verdicts.push(verdictOf(enumErrors(schema, value, path)));
  if (isObject(value)) verdicts.push(...fieldVerdicts(schema, value, path, earlier, work));
  const verdict = merged(...verdicts);
  const isOld = verdict.errors.length > 0 && earlier !== undefined && isUnchanged(earlier, value);
  return isOld ? { errors: [], matches: verdict.matches } : verdict;
}

function limitedErrors(
  schema: StructuralSchema,
  value: unknown,
  earlier: Earlier | undefined,
  skipsUnchanged = false,
): readonly FieldError[] {
  try {
    return checkValue(schema, value, '', earlier, { steps: 0, skipsUnchanged }).errors;
  } catch (error) {
    if (!(error instanceof TooManySteps)) throw error;
    // A stored object must stay writable however costly it is to check, so only the changed values are checked again.
    if (earlier !== undefined && !skipsUnchanged)
      return limitedErrors(schema, value, earlier, true);
    const message = `Too many: checking the object against its schema takes more than ${STEPS_LIMIT} steps`;
    return [{ path: NO_PATH, reason: 'FieldValueTooMany', message }];
  }
}

/**
 * Validates a value. Values that an update leaves unchanged are not validated again (ratcheting), so that a stricter
 * schema does not block changes elsewhere in the object. The paths of errors begin with `base`.
 */
export const schemaErrors = (
  schema: StructuralSchema,
  value: unknown,
  earlier: unknown,
  base = '',
): readonly FieldError[] => {
  const before = earlier === undefined ? undefined : { value: earlier, schema };
  const errors = limitedErrors(schema, value, before);
  if (base === '') return errors;
  return errors.map((error) => ({
    ...error,
    path: error.path === NO_PATH ? base : `${base}.${error.path}`,
  }));
};
