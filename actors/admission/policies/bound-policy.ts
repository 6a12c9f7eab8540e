// Admission policies with their bindings, compiled once, and the parameters that apply to a request.

import type { Compiled } from '../../cel/expression.ts';
import type {
  BindingSpec,
  MutatingPolicySpec,
  PolicySpec,
  ValidatingPolicySpec,
} from '../../kinds/admissionregistration/admission-kinds.ts';
import {
  compileAdmission,
  nameVariables,
  withVariables,
  type AdmissionScope,
} from '../../kinds/admissionregistration/admission-scope.ts';
import type { NamedExpressions } from '../../cel/named-expressions.ts';
import type { KubernetesObject } from '../../kinds/kinds.ts';
import type { ServedKind } from '../../kinds/served-kinds.ts';
import { matchesLabels, selectorOf } from '../../kinds/values/label-selectors.ts';
import type { ObjectView } from '../../objects/objects.ts';
import type { AdmissionRequest } from '../admission-request.ts';
import { compileConditions, type Condition } from '../match-conditions.ts';
import { policyForm } from '../request-match.ts';

export interface BoundPolicy<S extends PolicySpec> {
  readonly name: string;
  readonly spec: S;
  readonly bindings: readonly { readonly name: string; readonly spec: BindingSpec }[];
  readonly conditions: readonly Condition[];
  readonly variables: NamedExpressions;
  /** Compiles an expression of this policy, or returns it from the cache. */
  readonly compiled: (text: string, results: readonly string[]) => Compiled;
}
export type BoundValidation = BoundPolicy<ValidatingPolicySpec>;
export type BoundMutation = BoundPolicy<MutatingPolicySpec>;

type Named<S> = { readonly metadata?: { readonly name?: string }; readonly spec?: S };

/** The policies that have bindings, by name. */
export function boundPolicies<S extends PolicySpec>(
  policies: readonly Named<S>[],
  bindings: readonly Named<BindingSpec>[],
  changes: boolean,
): readonly BoundPolicy<S>[] {
  return policies.flatMap(({ metadata, spec }) => {
    const name = metadata?.name ?? '';
    const own = bindings.flatMap((binding) =>
      binding.spec?.policyName === name
        ? [{ name: binding.metadata?.name ?? '', spec: binding.spec }]
        : [],
    );
    return spec === undefined || own.length === 0 ? [] : [bound(name, spec, own, changes)];
  });
}

function bound<S extends PolicySpec>(
  name: string,
  spec: S,
  bindings: BoundPolicy<S>['bindings'],
  changes: boolean,
): BoundPolicy<S> {
  const hasParams = spec.paramKind !== undefined;
  const scope: AdmissionScope = { hasParams, hasAuthorizer: true };
  const variables = nameVariables(spec.variables ?? [], scope);
  const whole = { ...withVariables(scope, variables), changes };
  const known = new Map<string, Compiled>();
  return {
    name,
    spec,
    bindings,
    variables,
    conditions: compileConditions(spec.matchConditions, hasParams),
    compiled: (text, results) => {
      const key = `${results.join()} ${text}`;
      return known.getOrInsertComputed(key, () => compileAdmission(text, whole, results));
    },
  };
}

/** A binding that matches the request, with one of its parameters, or with the error in resolving them. */
export interface BindingMatch {
  readonly binding: BoundPolicy<PolicySpec>['bindings'][number];
  readonly form: ServedKind;
  readonly param: KubernetesObject | null;
  readonly problem?: string;
}

export function bindingMatches(
  policy: BoundPolicy<PolicySpec>,
  request: AdmissionRequest,
  view: Pick<ObjectView, 'get' | 'kinds' | 'list'>,
): readonly BindingMatch[] {
  const form = policyForm(policy.spec.matchConstraints, request, view);
  if (form === undefined) return [];
  return policy.bindings.flatMap((binding): readonly BindingMatch[] => {
    if (policyForm(binding.spec.matchResources, request, view) === undefined) return [];
    const found = paramsOf(policy.spec, binding.spec, request, view);
    if (typeof found !== 'string') return found.map((param) => ({ binding, form, param }));
    const problem = `failed to configure binding: ${found}`;
    return [{ binding, form, param: null, problem }];
  });
}

function paramsOf(
  { paramKind }: PolicySpec,
  { paramRef }: BindingSpec,
  request: AdmissionRequest,
  view: Pick<ObjectView, 'get' | 'kinds' | 'list'>,
): readonly (KubernetesObject | null)[] | string {
  if (paramKind === undefined || paramRef === undefined) return [null];
  const { apiVersion = '', kind = '' } = paramKind;
  const id = view.kinds().ofReference(apiVersion, kind);
  const stored = id === undefined ? undefined : view.kinds().stored(id);
  if (id === undefined || stored === undefined) {
    return `paramKind kind \`${apiVersion}, Kind=${kind}\` not known`;
  }
  const { namespaced } = stored.names;
  const { name = '', namespace: given = '', selector } = paramRef;
  if (!namespaced && given !== '') {
    return 'paramRef.namespace must not be provided for a cluster-scoped `paramKind`';
  }
  const namespace = !namespaced ? '' : given === '' ? request.namespace : given;
  if (namespaced && namespace === '') {
    return 'cannot use namespaced paramRef in policy binding that matches cluster-scoped resources';
  }
  const all = (): readonly KubernetesObject[] =>
    namespaced ? view.list(id, namespace) : view.list(id);
  const one = name === '' ? undefined : view.get(id, namespace, name);
  const found =
    name === ''
      ? all().filter(({ metadata }) => matchesLabels(selectorOf(selector), metadata?.labels))
      : one === undefined
        ? []
        : [one];
  return found.length === 0 && paramRef.parameterNotFoundAction === 'Deny'
    ? 'no params found for policy binding with `Deny` parameterNotFoundAction'
    : found;
}
