// Validates a project with the JSON schema of the Compose Specification, and words the errors.

import { Ajv, type ErrorObject, type ValidateFunction } from 'ajv';
import type { YamlNode } from '../../../runtime/index.ts';
import type { KeyPath } from '../project.ts';
import { formatPath, type Diagnostics } from './diagnostics.ts';
import { COMPOSE_SCHEMA } from './schema.generated.ts';
import { child, isMap, jsonOf, locate } from './tree.ts';

let validate: ValidateFunction | undefined;

const compileSchema = (): ValidateFunction =>
  new Ajv({
    allErrors: true,
    verbose: true,
    strict: false,
    // A command validates once, so the time to compile counts more than the time to validate.
    meta: false,
    validateSchema: false,
    inlineRefs: false,
    code: { optimize: false },
  }).compile(JSON.parse(COMPOSE_SCHEMA) as object);

const TYPE_NAMES: Readonly<Record<string, string>> = {
  object: 'a map',
  array: 'a list',
  string: 'a string',
  number: 'a number',
  integer: 'a whole number',
  boolean: 'a boolean',
  null: 'empty',
};

function pathOf(root: YamlNode, pointer: string): KeyPath {
  const path: (string | number)[] = [];
  for (const key of pointer.split('/').slice(1)) {
    const isIndex = Array.isArray(child(root, ...path)?.value);
    path.push(isIndex ? Number(key) : key.replaceAll('~1', '/').replaceAll('~0', '~'));
  }
  return path;
}

function describeValue(node: YamlNode): string {
  if (isMap(node)) return 'a map';
  if (Array.isArray(node.value)) return 'a list';
  return node.value === null ? 'empty' : JSON.stringify(node.value);
}

/** The known key that differs from `key` in at most two adjacent characters, or by its plural. */
function findSimilar(key: string, known: readonly string[]): string | undefined {
  const distance = (other: string): number => {
    const shorter = Math.min(key.length, other.length);
    let start = 0;
    let end = 0;
    while (start < shorter && key[start]!.toLowerCase() === other[start]) start++;
    while (start + end < shorter && key.at(-1 - end) === other.at(-1 - end)) end++;
    return Math.max(key.length, other.length) - start - end;
  };
  return known
    .filter((other) => distance(other) <= Math.min(2, key.length / 2))
    .sort((one, other) => distance(one) - distance(other))[0];
}

function describeUnknownKey(key: string, { parentSchema }: ErrorObject): string {
  const known = Object.keys((parentSchema?.['properties'] ?? {}) as object);
  if (known.length === 0) return 'is not a valid name. Use letters, digits, ".", "_" and "-"';
  const similar = findSimilar(key, known);
  const remedy = similar ? `Write "${similar}"` : 'Check its spelling and indentation';
  return `is not a key of the Compose Specification. ${remedy}, or begin an extension with "x-"`;
}

function describeError(error: ErrorObject, node: YamlNode, types: readonly string[]): string {
  const { keyword, params, message } = error;
  const found = `is ${describeValue(node)}, but`;
  switch (keyword) {
    case 'type': {
      const names = [...new Set(types)].map((type) => TYPE_NAMES[type]).join(' or ');
      const needsQuotes = types.includes('string') && typeof node.value !== 'object';
      return `${found} must be ${names}${needsQuotes ? '. Put it in quotes' : ''}`;
    }
    case 'required':
      return `lacks the key "${params['missingProperty']}". Add it`;
    case 'enum':
      return `${found} must be one of: ${(params['allowedValues'] as string[]).join(', ')}`;
    case 'uniqueItems':
      return `has ${describeValue(child(node, params['i'] as number)!)} twice. Remove one`;
    default:
      return `${found} ${message}`;
  }
}

export function checkSchema(root: YamlNode, diagnostics: Diagnostics): void {
  validate ??= compileSchema();
  if (validate(jsonOf(root))) return;
  const errors = validate.errors!.filter(({ keyword }) => keyword !== 'oneOf');
  const reports = errors.flatMap((error) => {
    const path = pathOf(root, error.instancePath);
    if (error.keyword === 'additionalProperties') {
      const key = error.params['additionalProperty'] as string;
      return [{ path: [...path, key], text: describeUnknownKey(key, error) }];
    }
    // Every alternative of a `oneOf` reports its errors. Only those of the alternative with the value's type matter.
    const within = errors.filter(({ instancePath }) =>
      `${instancePath}/`.startsWith(`${error.instancePath}/`),
    );
    const isTypeError = ({ keyword, instancePath }: ErrorObject): boolean =>
      keyword === 'type' && instancePath === error.instancePath;
    if (isTypeError(error) && !within.every(isTypeError)) return [];
    const types = within.flatMap(({ params }) => params['type'] as string | string[]);
    return [{ path, text: describeError(error, child(root, ...path)!, types) }];
  });
  reports
    .map(({ path, text }) => ({ at: locate(root, path), text: `${formatPath(path)} ${text}.` }))
    .sort((one, other) => one.at.localeCompare(other.at, 'en', { numeric: true }))
    .forEach(({ at, text }) => diagnostics.error(at, text));
}
