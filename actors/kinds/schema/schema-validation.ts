// Checks a value against the schema: right types, required fields, no unknown fields.

import { isObject, setOwnField, toInt64 } from '../../../runtime/index.ts';
import { required, wrongType, invalid, type FieldError } from '../rules/field-errors.ts';
import { canonicalAmount, canonicalQuantity, QUANTITY_PROBLEM } from '../../values/quantity.ts';
import { schemaFields, type SchemaField } from './schema.ts';
import { memoized } from '../../values/bounded-cache.ts';
import { cloneJson } from '../values/canonical-json.ts';

export interface SchemaVerdict {
  /** A copy without unknown fields and nulls, with quantities and times in their canonical form. */
  readonly value: unknown;
  /** Paths that are not in the schema, such as `spec.replicaz`. */
  readonly unknownFields: readonly string[];
  /** Values of a wrong type, which make the object unreadable. */
  readonly malformed: readonly FieldError[];
  /** Required fields that are missing. */
  readonly missing: readonly FieldError[];
}

interface Walk {
  readonly unknownFields: string[];
  readonly malformed: FieldError[];
  readonly missing: FieldError[];
}

/** The most errors that are reported for one object. */
const ERRORS_LIMIT = 100;

function report<T>(found: T[], make: () => T): void {
  if (found.length < ERRORS_LIMIT) found.push(make());
}

/**
 * Checks a JSON value against a definition. As in Kubernetes, null means that a field is absent, an absent list is an
 * empty one, and a status may be incomplete.
 */
export function checkAgainstSchema(definition: string, value: unknown): SchemaVerdict {
  const walk: Walk = { unknownFields: [], malformed: [], missing: [] };
  const copy = copyObject(walk, definition, value, '', true);
  return { value: copy ?? {}, ...walk };
}

function copyObject(
  walk: Walk,
  definition: string,
  value: unknown,
  path: string,
  complete: boolean,
): unknown {
  if (!isObject(value)) {
    report(walk.malformed, () => wrongType(path, value, 'object'));
    return undefined;
  }
  const fields = schemaFields(definition)!;
  const copy: Record<string, unknown> = {};
  for (const name of Object.keys(value)) {
    const inner = value[name];
    const at = join(path, name);
    const field = fields.get(name);
    if (field === undefined) report(walk.unknownFields, () => at);
    else if (inner !== null) {
      const isStatus = path === '' && name === 'status';
      const read = copyField(walk, field, inner, at, complete && !isStatus);
      if (field.required || !isEmpty(field, read)) setOwn(copy, name, read);
    }
  }
  if (complete) completeObject(walk, definition, copy, path);
  return copy;
}

/**
 * Whether the value means the same as a missing field: true for an empty list or map and for most zero values, but not
 * for an empty object, which may request a feature with default settings.
 */
const isEmpty = ({ shape, omitsZero }: SchemaField, value: unknown): boolean =>
  shape === 'one'
    ? omitsZero && (value === false || value === 0 || value === '')
    : value !== undefined && Object.keys(value as object).length === 0;

const requiredFields = memoized((definition) =>
  [...schemaFields(definition)!].filter(([, field]) => field.required),
);

/** Reports a missing field and sets an empty value, so that the rules of the kind can continue. */
function completeObject(
  walk: Walk,
  definition: string,
  copy: Record<string, unknown>,
  path: string,
): void {
  for (const [name, { shape, type }] of requiredFields(definition)) {
    if (Object.hasOwn(copy, name)) continue;
    const empty = shape === 'list' ? [] : EMPTY_VALUES[type];
    // A missing number becomes 0, which could also be intended, so it is not reported.
    if (empty === undefined || empty === '') report(walk.missing, () => required(join(path, name)));
    setOwn(copy, name, empty);
  }
}

const EMPTY_VALUES: Readonly<Record<string, unknown>> = {
  string: '',
  int32: 0,
  int64: 0,
  boolean: false,
};

/** The value that replaces a null item in a list or a map. */
const emptyOf = (type: string): unknown =>
  type === 'bytes' ? '' : schemaFields(type) === undefined ? (EMPTY_VALUES[type] ?? null) : {};

function copyField(
  walk: Walk,
  field: SchemaField,
  value: unknown,
  path: string,
  complete: boolean,
): unknown {
  switch (field.shape) {
    case 'list': {
      if (!Array.isArray(value)) break;
      return value.map((item, i) =>
        copyOne(walk, field, item ?? emptyOf(field.type), `${path}[${i}]`, complete),
      );
    }
    case 'map': {
      if (!isObject(value)) break;
      const copy: Record<string, unknown> = {};
      for (const key of Object.keys(value)) {
        const read = value[key] ?? emptyOf(field.type);
        setOwn(copy, key, copyOne(walk, field, read, `${path}[${key}]`, complete));
      }
      return copy;
    }
    default:
      return copyOne(walk, field, value, path, complete);
  }
  report(walk.malformed, () => wrongType(path, value, field.shape === 'list' ? 'array' : 'object'));
  return undefined;
}

function copyOne(
  walk: Walk,
  { type, shape }: SchemaField,
  value: unknown,
  path: string,
  complete: boolean,
): unknown {
  if (type === 'string' && typeof value === 'string') return value;
  if (schemaFields(type) !== undefined) return copyObject(walk, type, value, path, complete);
  if (type === 'any') return cloneJson(value);
  if (type === 'schema-or-boolean') {
    return typeof value === 'boolean' ? value : copyObject(walk, SCHEMA, value, path, complete);
  }
  if (type === 'quantity') return copyQuantity(walk, value, path, shape === 'map');
  if (type === 'bytes') return copyBytes(walk, value, path);
  if (!isScalar(type, value)) {
    report(walk.malformed, () => wrongType(path, value, SCALAR_NAMES[type] ?? type));
    return undefined;
  }
  if (type === 'int64') return toInt64(value);
  if (type === 'time') return canonicalTime(value as string, 0);
  return type === 'microtime' ? canonicalTime(value as string, MICROSECOND_DIGITS) : value;
}

/** The definition of the schemas inside CustomResourceDefinitions. */
const SCHEMA = 'apiextensions.v1.JSONSchemaProps';

const SCALAR_NAMES: Readonly<Record<string, string>> = {
  time: 'date-time (RFC 3339)',
  microtime: 'date-time (RFC 3339)',
  'int-or-string': 'integer or string',
};

function isScalar(type: string, value: unknown): boolean {
  switch (type) {
    case 'string':
      return typeof value === 'string';
    case 'boolean':
      return typeof value === 'boolean';
    case 'int32':
      return isInt32(value);
    case 'int64':
      return toInt64(value) !== undefined;
    case 'float':
      return typeof value === 'number';
    case 'int-or-string':
      return typeof value === 'string' || isInt32(value);
    default:
      return typeof value === 'string' && RFC3339.test(value) && isInYears(Date.parse(value));
  }
}

const RFC3339 = /^\d{4}-\d{2}-\d{2}T\d{2}:\d{2}:\d{2}(\.\d+)?(Z|[+-]\d{2}:\d{2})$/;

const MICROSECOND_DIGITS = 6;

/** In UTC with this many digits after the second, since clients of Kubernetes accept no other format. */
function canonicalTime(text: string, digits: number): string {
  const seconds = new Date(Date.parse(text)).toISOString().slice(0, 'yyyy-mm-ddThh:mm:ss'.length);
  if (digits === 0) return `${seconds}Z`;
  const fraction = /\.(\d+)/.exec(text)?.[1] ?? '';
  return `${seconds}.${fraction.slice(0, digits).padEnd(digits, '0')}Z`;
}

const YEAR_1_MS = Date.parse('0001-01-01T00:00:00Z');
const YEAR_10_000_MS = Date.UTC(10_000, 0);

/** Whether the year has four digits in every time zone. */
const isInYears = (ms: number): boolean => ms >= YEAR_1_MS && ms < YEAR_10_000_MS;

const isInt32 = (value: unknown): boolean =>
  Number.isInteger(value) && (value as number) >> 0 === value;

/** The quantities in a map are amounts of resources. */
function copyQuantity(
  walk: Walk,
  value: unknown,
  path: string,
  isAmount: boolean,
): string | undefined {
  const text = typeof value === 'number' ? String(value) : value;
  if (typeof text !== 'string') {
    report(walk.malformed, () => wrongType(path, value, 'quantity'));
    return undefined;
  }
  const canonical = (isAmount ? canonicalAmount : canonicalQuantity)(text.trim());
  if (canonical === undefined) report(walk.malformed, () => invalid(path, value, QUANTITY_PROBLEM));
  return canonical;
}

/** Keeps base64 as it is. Errors do not show the value, since it may be secret. */
function copyBytes(walk: Walk, value: unknown, path: string): string | undefined {
  const text = typeof value === 'string' ? value.replaceAll(/[\r\n]/g, '') : undefined;
  if (text !== undefined && text.length % 4 === 0 && /^[A-Za-z0-9+/]*={0,2}$/.test(text)) {
    return text;
  }
  const message = 'Invalid value: illegal base64 data';
  report(walk.malformed, (): FieldError => ({ path, reason: 'FieldValueInvalid', message }));
  return undefined;
}

const join = (path: string, name: string): string => (path === '' ? name : `${path}.${name}`);

function setOwn(target: Record<string, unknown>, name: string, value: unknown): void {
  if (value !== undefined) setOwnField(target, name, value);
}
