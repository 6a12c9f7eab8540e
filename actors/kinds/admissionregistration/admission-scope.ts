// The CEL scope of admission webhooks and policies: the variables that expressions may use, and their result types.

import { compileExpression, type Compiled } from '../../cel/expression.ts';
import { AUTHORIZER_TYPE, RESOURCE_CHECK_TYPE } from '../../cel/library/authorizer.ts';
import { KUBERNETES, KUBERNETES_MUTATIONS } from '../../cel/library/kubernetes.ts';
import { mutationType } from '../../cel/library/mutations.ts';
import { nameExpressions, type NamedExpressions } from '../../cel/named-expressions.ts';
import type { Scope } from '../../cel/scope.ts';
import {
  BOOL,
  DYN,
  INT,
  listOf,
  mapOf,
  objectOf,
  STRING,
  TIMESTAMP,
  typeText,
  type ValueType,
} from '../../cel/value-type.ts';
import type { PolicyVariable } from './admission-kinds.ts';

export interface AdmissionScope {
  readonly hasParams: boolean;
  readonly hasAuthorizer: boolean;
  /** The variables that the policy defines. */
  readonly variables?: ValueType;
  /** Whether expressions may construct `Object{}` and `JSONPatch{}`. */
  readonly changes?: boolean;
  /** The type of `object` and `oldObject`, if it is known. */
  readonly object?: ValueType;
  /** The type of `params`, if it is known. */
  readonly params?: ValueType;
}

const texts = (...names: readonly string[]): Record<string, ValueType> =>
  Object.fromEntries(names.map((name) => [name, STRING]));

const KIND = objectOf('kubernetes.GroupVersionKind', texts('group', 'version', 'kind'));
const RESOURCE = objectOf('kubernetes.GroupVersionResource', texts('group', 'version', 'resource'));

const REQUEST = objectOf('kubernetes.AdmissionRequest', {
  ...texts('subResource', 'requestSubResource', 'name', 'namespace', 'operation'),
  kind: KIND,
  resource: RESOURCE,
  requestKind: KIND,
  requestResource: RESOURCE,
  userInfo: objectOf('kubernetes.UserInfo', {
    ...texts('username', 'uid'),
    groups: listOf(STRING),
    extra: mapOf(STRING, listOf(STRING)),
  }),
  dryRun: BOOL,
  options: DYN,
});

const NAMESPACE = objectOf('kubernetes.Namespace', {
  metadata: objectOf('kubernetes.NamespaceMetadata', {
    ...texts('name', 'generateName', 'namespace', 'uid', 'resourceVersion'),
    labels: mapOf(STRING, STRING),
    annotations: mapOf(STRING, STRING),
    creationTimestamp: TIMESTAMP,
    deletionTimestamp: TIMESTAMP,
    deletionGracePeriodSeconds: INT,
    generation: INT,
    finalizers: listOf(STRING),
  }),
  spec: objectOf('kubernetes.NamespaceSpec', { finalizers: listOf(STRING) }),
  status: objectOf('kubernetes.NamespaceStatus', {
    phase: STRING,
    conditions: listOf(
      objectOf('kubernetes.NamespaceCondition', {
        ...texts('status', 'type', 'message', 'reason'),
        lastTransitionTime: TIMESTAMP,
      }),
    ),
  }),
});

function variablesOf(scope: AdmissionScope): Readonly<Record<string, ValueType>> {
  const { object = DYN, params = DYN, variables } = scope;
  return {
    object,
    oldObject: object,
    request: REQUEST,
    namespaceObject: NAMESPACE,
    ...(scope.hasParams && { params }),
    ...(scope.hasAuthorizer && {
      authorizer: AUTHORIZER_TYPE,
      'authorizer.requestResource': RESOURCE_CHECK_TYPE,
    }),
    ...(variables !== undefined && { variables }),
  };
}

const scopeOf = (scope: AdmissionScope): Scope => ({
  variables: variablesOf(scope),
  libraries: scope.changes === true ? KUBERNETES_MUTATIONS : KUBERNETES,
  ...(scope.changes === true && { objectType: mutationType }),
});

/** Compiles an expression whose result must have one of the given types; by default any type. */
export function compileAdmission(
  text: string,
  scope: AdmissionScope,
  results?: readonly string[],
): Compiled {
  const compiled = compileExpression(text, scopeOf(scope));
  if (!compiled.ok) return { ok: false, problem: `compilation failed: ${compiled.problem}` };
  const given = typeText(compiled.expression.type);
  if (results === undefined || results.includes(given)) return compiled;
  const wanted = results.length === 1 ? results[0]! : `one of [${results.join(' ')}]`;
  return { ok: false, problem: `must evaluate to ${wanted} but got ${given}` };
}

/** Compiles the variables that a policy defines. Each variable may use the earlier ones. */
export const nameVariables = (
  variables: readonly PolicyVariable[],
  scope: AdmissionScope,
): NamedExpressions => nameExpressions(variables, scopeOf(scope));

/** The scope of a policy's expressions, extended by the policy's variables. */
export const withVariables = (scope: AdmissionScope, named: NamedExpressions): AdmissionScope => ({
  ...scope,
  variables: named.scope.variables['variables']!,
});
