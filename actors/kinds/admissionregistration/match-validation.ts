// Validates which requests a webhook or a policy matches: rules, selectors and conditions.

import { duplicate, invalid, notSupported, required, tooMany } from '../rules/field-errors.ts';
import type { FieldError } from '../rules/field-errors.ts';
import { invalidBecause, oneOf, validateLabelSelector } from '../rules/field-rules.ts';
import { pathSegmentProblems, qualifiedNameProblems } from '../../values/name-rules.ts';
import type { AdmissionRule, MatchCondition, MatchResources } from './admission-kinds.ts';
import { compileAdmission, type AdmissionScope } from './admission-scope.ts';
import { firstIndex, listHas } from '../values/first-index.ts';

type Errors = readonly FieldError[];

export const OPERATIONS = ['*', 'CREATE', 'UPDATE', 'DELETE', 'CONNECT'] as const;
export const FAILURE_POLICIES = ['Ignore', 'Fail'];
export const MATCH_POLICIES = ['Exact', 'Equivalent'];
const SCOPES = ['Cluster', 'Namespaced', '*'];
const CONDITIONS_LIMIT = 64;

/** `*` matches everything, so it must be the only value in its list. */
const aloneIfAll = (path: string, values: readonly string[], what: string): Errors =>
  values.length > 1 && values.includes('*')
    ? [invalid(path, values, `if '*' is present, must not specify other ${what}`)]
    : [];

function validateResources(path: string, resources: readonly string[]): Errors {
  const errors: FieldError[] = [];
  for (const [i, given] of resources.entries()) {
    const at = `${path}[${i}]`;
    const [resource, subresource] = given.split('/', 2) as [string, string?];
    const isBefore = (other: string): boolean =>
      listHas(resources, other) && firstIndex(resources, other) < i;
    if (given === '') errors.push(required(at));
    else if (subresource === undefined) continue;
    else if (isBefore(`${resource}/*`)) {
      errors.push(invalid(at, given, `if '${resource}/*' is present, must not specify ${given}`));
    } else if (isBefore(`*/${subresource}`)) {
      errors.push(
        invalid(at, given, `if '*/${subresource}' is present, must not specify ${given}`),
      );
    }
  }
  if (resources.length > 1 && resources.includes('*/*')) {
    errors.push(invalid(path, resources, "if '*/*' is present, must not specify other resources"));
  }
  const isWhole = (resource: string): boolean => resource !== '*' && !resource.includes('/');
  if (resources.includes('*') && resources.some(isWhole)) {
    const why = "if '*' is present, must not specify other resources without subresources";
    errors.push(invalid(path, resources, why));
  }
  return errors;
}

const neededList = (path: string, values: readonly string[] | undefined): Errors =>
  (values ?? []).length === 0 ? [required(path)] : [];

export function validateRule(path: string, rule: AdmissionRule): Errors {
  const { operations = [], apiGroups = [], apiVersions = [], resources = [], scope } = rule;
  const names = rule.resourceNames ?? [];
  return [
    ...names.flatMap((name, i) => [
      ...invalidBecause(`${path}.resourceNames[${i}]`, name, pathSegmentProblems(name)),
      ...(firstIndex(names, name) < i ? [duplicate(`${path}.resourceNames[${i}]`, name)] : []),
    ]),
    ...neededList(`${path}.operations`, operations),
    ...aloneIfAll(`${path}.operations`, operations, 'operations'),
    ...operations.flatMap((one, i) => oneOf(`${path}.operations[${i}]`, one, OPERATIONS)),
    ...neededList(`${path}.apiGroups`, apiGroups),
    ...aloneIfAll(`${path}.apiGroups`, apiGroups, 'API groups'),
    ...neededList(`${path}.apiVersions`, apiVersions),
    ...aloneIfAll(`${path}.apiVersions`, apiVersions, 'API versions'),
    ...apiVersions.flatMap((one, i) => (one === '' ? [required(`${path}.apiVersions[${i}]`)] : [])),
    ...neededList(`${path}.resources`, resources),
    ...validateResources(`${path}.resources`, resources),
    ...oneOf(`${path}.scope`, scope, SCOPES),
  ];
}

export function validateMatchResources(path: string, match: MatchResources | undefined): Errors {
  if (match === undefined) return [];
  const rules = (field: 'resourceRules' | 'excludeResourceRules'): Errors =>
    (match[field] ?? []).flatMap((rule, i) => validateRule(`${path}.${field}[${i}]`, rule));
  return [
    ...oneOf(`${path}.matchPolicy`, match.matchPolicy, MATCH_POLICIES),
    ...validateLabelSelector(`${path}.namespaceSelector`, match.namespaceSelector),
    ...validateLabelSelector(`${path}.objectSelector`, match.objectSelector),
    ...rules('resourceRules'),
    ...rules('excludeResourceRules'),
  ];
}

/** Only creations and updates may be mutated. */
export const validateMutatedOperations = (
  path: string,
  rules: readonly AdmissionRule[] | undefined,
): Errors =>
  (rules ?? [])
    .flatMap(({ operations = [] }) => operations)
    .filter((operation) => operation === 'DELETE')
    .map((operation) =>
      notSupported(
        `${path}.resourceRules.operations`,
        operation,
        OPERATIONS.filter((one) => one !== 'DELETE'),
      ),
    );

export function validateConditions(
  path: string,
  conditions: readonly Partial<MatchCondition>[] | undefined,
  scope: AdmissionScope,
): Errors {
  const all = conditions ?? [];
  const names = all.map(({ name }) => name);
  return [
    ...(all.length > CONDITIONS_LIMIT ? [tooMany(path, all.length, CONDITIONS_LIMIT)] : []),
    ...all.flatMap(({ name = '', expression = '' }, i) => [
      ...expressionErrors(`${path}[${i}].expression`, expression.trim(), scope, ['bool']),
      ...(name === ''
        ? [required(`${path}[${i}].name`)]
        : invalidBecause(`${path}[${i}].name`, name, qualifiedNameProblems(name))),
      ...(name !== '' && firstIndex(names, name) < i
        ? [duplicate(`${path}[${i}].name`, name)]
        : []),
    ]),
  ];
}

/** Validates a required CEL expression. */
export function expressionErrors(
  path: string,
  expression: string,
  scope: AdmissionScope,
  results: readonly string[] | undefined,
  missing = '',
): Errors {
  if (expression.trim() === '') return [required(path, missing)];
  const compiled = compileAdmission(expression, scope, results);
  return compiled.ok ? [] : [invalid(path, expression, compiled.problem)];
}
