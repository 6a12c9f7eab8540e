// Validation rules that the kinds of devices share: names, selectors, settings, taints.

import {
  duplicate,
  forbidden,
  invalid,
  required,
  tooLong,
  tooMany,
  type FieldError,
} from '../rules/field-errors.ts';
import { invalidBecause, oneOf, optionalName, requiredName } from '../rules/field-rules.ts';
import {
  labelProblems,
  labelValueProblems,
  qualifiedNameProblems,
  subdomainProblems,
} from '../../values/name-rules.ts';
import { driverNameProblems } from '../storage/driver-name.ts';
import type {
  DeviceSelector,
  DeviceTaint,
  DeviceToleration,
  OpaqueConfiguration,
} from './device-kinds.ts';
import { compileSelector } from './device-selector.ts';
import { firstIndex } from '../values/first-index.ts';

export type Errors = readonly FieldError[];

const SELECTORS_LIMIT = 32;
const EXPRESSION_LENGTH = 10 * 1024;
const PARAMETERS_LENGTH = 10 * 1024;
const POOL_LENGTH = 253;
const IDENTIFIER_LENGTH = 32;
const TOLERATIONS_LIMIT = 16;
const IDENTIFIER = /^[A-Za-z_][A-Za-z0-9_]*$/;

/** Validates each item of a list that may have at most `limit` items. */
export function validateList<T>(
  path: string,
  items: readonly T[] | undefined,
  limit: number,
  validate: (item: T, path: string) => Errors,
): Errors {
  const all = items ?? [];
  if (all.length > limit) return [tooMany(path, all.length, limit)];
  return all.flatMap((item, i) => validate(item, `${path}[${i}]`));
}

/** Like `validateList`, for a list whose items must have unique keys. */
export function validateSet<T>(
  path: string,
  items: readonly T[] | undefined,
  limit: number,
  keyOf: (item: T) => string,
  validate: (item: T, path: string) => Errors,
): Errors {
  const keys = (items ?? []).map(keyOf);
  if (keys.length > limit) return [tooMany(path, keys.length, limit)];
  const twice = keys.flatMap((key, i) =>
    firstIndex(keys, key) < i ? [duplicate(`${path}[${i}]`, key)] : [],
  );
  return [...validateList(path, items, limit, validate), ...twice];
}

export const validateDriver = (path: string, driver: string | undefined): Errors =>
  requiredName(path, driver, driverNameProblems);

export function validatePool(path: string, name: string | undefined): Errors {
  if (name === undefined || name === '') return [required(path)];
  const long = name.length > POOL_LENGTH ? [tooLong(path, POOL_LENGTH)] : [];
  return [
    ...long,
    ...name.split('/').flatMap((part) => invalidBecause(path, part, subdomainProblems(part))),
  ];
}

/** The name of a device, of a request or of a counter. */
export const validateLabelName = (path: string, name: string | undefined): Errors =>
  invalidBecause(path, name ?? '', labelProblems(name ?? ''));

/** The name of an attribute or a capacity: an identifier, with or without a domain before it. */
export function validateFieldName(path: string, name: string): Errors {
  const [first = '', second] = name.split('/');
  const identifier = second ?? first;
  const errors: FieldError[] = [];
  if (second !== undefined) {
    if (first === '') errors.push(invalid(path, '', 'the domain must not be empty'));
    else errors.push(...validateDriver(path, first));
    if (second === '') return [...errors, invalid(path, '', 'the name must not be empty')];
  }
  if (identifier.length > IDENTIFIER_LENGTH) errors.push(tooLong(path, IDENTIFIER_LENGTH));
  if (!IDENTIFIER.test(identifier)) {
    const detail =
      "a valid C identifier must start with alphabetic character or '_', followed by a string of alphanumeric " +
      "characters or '_' (e.g. 'my_name',  or 'MY_NAME',  or 'MyName', regex used for validation is " +
      `'${IDENTIFIER.source.slice(1, -1)}')`;
    errors.push(invalid(path, identifier, detail));
  }
  return errors;
}

export const validateFullName = (path: string, name: string): Errors => [
  ...validateFieldName(path, name),
  ...(name.includes('/')
    ? []
    : [
        invalid(
          path,
          name,
          'a fully qualified name must be a domain and a name separated by a slash',
        ),
      ]),
];

export const validateSelectors = (
  path: string,
  selectors: readonly DeviceSelector[] | undefined,
): Errors =>
  validateList(path, selectors, SELECTORS_LIMIT, ({ cel }, at) => {
    if (cel === undefined) return [required(`${at}.cel`)];
    const { expression = '' } = cel;
    const where = `${at}.cel.expression`;
    if (expression.length > EXPRESSION_LENGTH) return [tooLong(where, EXPRESSION_LENGTH)];
    const found = compileSelector(expression);
    if (!('problem' in found)) return [];
    return [
      found.isTooCostly
        ? forbidden(where, found.problem)
        : invalid(where, expression, found.problem),
    ];
  });

export function validateSettings(path: string, opaque: OpaqueConfiguration | undefined): Errors {
  if (opaque === undefined) return [required(`${path}.opaque`)];
  return [
    ...validateDriver(`${path}.opaque.driver`, opaque.driver),
    ...validateRawObject(`${path}.opaque.parameters`, opaque.parameters),
  ];
}

export function validateRawObject(path: string, value: unknown): Errors {
  if (value === undefined || value === null) return [required(path)];
  if (typeof value !== 'object' || Array.isArray(value)) {
    return [invalid(path, '<value omitted>', 'must be a valid JSON object')];
  }
  return JSON.stringify(value).length > PARAMETERS_LENGTH ? [tooLong(path, PARAMETERS_LENGTH)] : [];
}

const EFFECTS = ['NoExecute', 'NoSchedule', 'None'];

export const validateTaint = ({ key, value, effect }: DeviceTaint, path: string): Errors => [
  ...requiredName(`${path}.key`, key, qualifiedNameProblems),
  ...optionalName(`${path}.value`, value, labelValueProblems),
  ...(effect === '' ? [required(`${path}.effect`)] : oneOf(`${path}.effect`, effect, EFFECTS)),
];

export const validateTolerations = (
  path: string,
  tolerations: readonly DeviceToleration[] | undefined,
): Errors => validateList(path, tolerations, TOLERATIONS_LIMIT, validateToleration);

function validateToleration(
  { key, operator, value = '', effect }: DeviceToleration,
  path: string,
): Errors {
  const errors = [...optionalName(`${path}.key`, key, qualifiedNameProblems)];
  if (operator === 'Exists' && value !== '') {
    errors.push(invalid(`${path}.value`, value, 'must be empty for operator `Exists`'));
  }
  if (operator === 'Equal') {
    errors.push(...invalidBecause(`${path}.value`, value, labelValueProblems(value)));
  }
  errors.push(...oneOf(`${path}.operator`, operator, ['Equal', 'Exists']));
  if (effect !== '') errors.push(...oneOf(`${path}.effect`, effect, EFFECTS));
  return errors;
}
