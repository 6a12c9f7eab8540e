// Validates when a container starts again: after it has ended, and when it is resized.

import type { Container } from 'kubernetes-types/core/v1.d.ts';
import { duplicate, required, tooMany, type FieldError } from '../rules/field-errors.ts';
import { oneOf } from '../rules/field-rules.ts';
import { firstIndex } from '../values/first-index.ts';

type Errors = readonly FieldError[];

export const RESTART_POLICIES = ['Always', 'Never', 'OnFailure'];
const RULES_LIMIT = 20;
const CODES_LIMIT = 255;

/** These fields exist since Kubernetes 1.34, but not yet in the type declarations. */
export interface RestartRule {
  readonly action: string;
  readonly exitCodes?: { readonly operator: string; readonly values?: readonly number[] };
}

export function validateRestarts(
  container: Readonly<Container & { restartPolicyRules?: readonly RestartRule[] }>,
  path: string,
): Errors {
  const { restartPolicy, restartPolicyRules: rules = [], resizePolicy = [] } = container;
  const at = `${path}.restartPolicyRules`;
  return [
    ...oneOf(`${path}.restartPolicy`, restartPolicy, RESTART_POLICIES),
    ...(rules.length > RULES_LIMIT ? [tooMany(at, rules.length, RULES_LIMIT)] : []),
    ...rules.flatMap((rule, i) => validateRule(rule, `${at}[${i}]`)),
    ...validateResizePolicy(resizePolicy, `${path}.resizePolicy`),
  ];
}

function validateRule({ action, exitCodes }: RestartRule, path: string): Errors {
  const errors = oneOf(`${path}.action`, action, ['Restart', 'RestartAllContainers']);
  const at = `${path}.exitCodes`;
  if (exitCodes === undefined) return [...errors, required(at, 'must be specified')];
  const { length } = exitCodes.values ?? [];
  return [
    ...errors,
    ...oneOf(`${at}.operator`, exitCodes.operator, ['In', 'NotIn']),
    ...(length > CODES_LIMIT ? [tooMany(`${at}.values`, length, CODES_LIMIT)] : []),
  ];
}

function validateResizePolicy(
  policies: NonNullable<Container['resizePolicy']>,
  path: string,
): Errors {
  const names = policies.map(({ resourceName }) => resourceName);
  return policies.flatMap(({ resourceName, restartPolicy }, i) => [
    ...oneOf(`${path}[${i}].resourceName`, resourceName, ['cpu', 'memory']),
    ...oneOf(`${path}[${i}].restartPolicy`, restartPolicy, ['NotRequired', 'RestartContainer']),
    ...(firstIndex(names, resourceName) < i ? [duplicate(`${path}[${i}]`, resourceName)] : []),
  ]);
}
