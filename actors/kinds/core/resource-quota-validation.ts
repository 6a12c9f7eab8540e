// Validates a ResourceQuota.

import type {
  ResourceQuota,
  ResourceQuotaSpec,
  ScopedResourceSelectorRequirement,
} from 'kubernetes-types/core/v1.d.ts';
import { invalid, required, type FieldError } from '../rules/field-errors.ts';
import { validateAmounts } from '../pod/resource-validation.ts';
import { isQuotaBeyondPods, quotaResourceProblems } from './resource-names.ts';

type Errors = readonly FieldError[];

const EXISTENCE_SCOPES = [
  'BestEffort',
  'CrossNamespacePodAffinity',
  'NotBestEffort',
  'NotTerminating',
  'Terminating',
];
const SCOPES = [...EXISTENCE_SCOPES, 'PriorityClass', 'VolumeAttributesClass'];

/** Pods in this scope have no requests, so a quota can only count them. */
const ONLY_COUNTED = 'BestEffort';

const OPPOSITES = [
  ['BestEffort', 'NotBestEffort'],
  ['Terminating', 'NotTerminating'],
] as const;

export function validateResourceQuota({ spec }: Readonly<ResourceQuota>): Errors {
  const fits = fitsScope(Object.keys(spec?.hard ?? {}));
  return [
    ...validateAmounts('spec.hard', spec?.hard, quotaResourceProblems),
    ...validateScopes(spec ?? {}, fits),
    ...(spec?.scopeSelector?.matchExpressions ?? []).flatMap((requirement) =>
      validateRequirement('spec.scopeSelector.matchExpressions', requirement, fits),
    ),
  ];
}

export const validateQuotaStatus = ({ status }: Readonly<ResourceQuota>): Errors => [
  ...validateAmounts('status.hard', status?.hard, quotaResourceProblems),
  ...validateAmounts('status.used', status?.used, quotaResourceProblems),
];

function validateScopes({ scopes = [] }: Readonly<ResourceQuotaSpec>, fits: FitsScope): Errors {
  const path = 'spec.scopes';
  const errors: FieldError[] = [];
  for (const scope of scopes) {
    if (!SCOPES.includes(scope)) errors.push(invalid(path, scopes, 'unsupported scope'));
    if (!fits(scope)) {
      errors.push(invalid(path, scopes, 'unsupported scope applied to resource'));
    }
  }
  for (const pair of OPPOSITES) {
    if (!pair.every((scope) => scopes.includes(scope))) continue;
    errors.push(invalid(path, scopes, 'conflicting scopes'));
  }
  return errors;
}

/** Whether a quota with this scope may limit all of its resources. */
type FitsScope = (scope: string) => boolean;

function fitsScope(resources: readonly string[]): FitsScope {
  const fits = (scope: string): boolean => resources.every((name) => goTogether(scope, name));
  const known = new Map(['', ...SCOPES].map((scope) => [scope, fits(scope)]));
  return (scope) => known.get(scope) ?? known.get('')!;
}

/** Whether a quota with this scope may limit this resource. */
function goTogether(scope: string, name: string): boolean {
  if (scope === 'VolumeAttributesClass')
    return name.endsWith('storage') || name === 'persistentvolumeclaims' || name.includes('/');
  if (scope === ONLY_COUNTED) return name === 'pods' || name.includes('/');
  return !isQuotaBeyondPods(name);
}

function validateRequirement(
  path: string,
  { scopeName, operator, values = [] }: ScopedResourceSelectorRequirement,
  fits: FitsScope,
): Errors {
  const errors: FieldError[] = [];
  if (!SCOPES.includes(scopeName)) {
    errors.push(invalid(`${path}.scopeName`, scopeName, 'unsupported scope'));
  }
  if (!fits(scopeName)) {
    errors.push(invalid(path, scopeName, 'unsupported scope applied to resource'));
  }
  if (EXISTENCE_SCOPES.includes(scopeName) && operator !== 'Exists') {
    errors.push(invalid(`${path}.operator`, operator, EXISTS_ONLY));
  }
  return [...errors, ...validateScopeValues(path, operator, values)];
}

const EXISTS_ONLY =
  "must be 'Exist' only operator when scope is any of ResourceQuotaScopeTerminating, " +
  'ResourceQuotaScopeNotTerminating, ResourceQuotaScopeBestEffort, ResourceQuotaScopeNotBestEffort ' +
  'or ResourceQuotaScopeCrossNamespacePodAffinity';

function validateScopeValues(path: string, operator: string, values: readonly string[]): Errors {
  switch (operator) {
    case 'In':
    case 'NotIn':
      if (values.length > 0) return [];
      return [
        required(
          `${path}.values`,
          "must be at least one value when `operator` is 'In' or 'NotIn' for scope selector",
        ),
      ];
    case 'Exists':
    case 'DoesNotExist':
      if (values.length === 0) return [];
      return [
        invalid(
          `${path}.values`,
          values,
          "must be no value when `operator` is 'Exist' or 'DoesNotExist' for scope selector",
        ),
      ];
    default:
      return [invalid(`${path}.operator`, operator, 'not a valid selector operator')];
  }
}
