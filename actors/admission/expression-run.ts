// Evaluates the CEL expressions of webhooks and policies for one request.

import { Budget } from '../cel/budget.ts';
import type { Compiled } from '../cel/expression.ts';
import { ExpressionError } from '../cel/expression-error.ts';
import { authorizerOf, resourceCheckOf } from '../cel/library/authorizer.ts';
import type { AccessDecision, AccessRequest } from '../cel/library/authorizer.ts';
import type { Value } from '../cel/values.ts';
import type { Requester } from '../kinds/kind-definition.ts';
import type { KubernetesObject } from '../kinds/kinds.ts';
import type { ServedKind } from '../kinds/served-kinds.ts';
import type { Convert } from '../objects/conversion/conversion.ts';
import type { ObjectView } from '../objects/objects.ts';
import { describeRequest, type AdmissionRequest } from './admission-request.ts';
import { shown } from './presented-object.ts';

/** The CEL cost limit for one expression, as in Kubernetes. */
const CALL_COST_LIMIT = 1_000_000;
/** The CEL cost limit for all match conditions of a webhook or a policy, per request. */
export const CONDITIONS_COST_LIMIT = 2_500_000;
/** The CEL cost limit for a policy's expressions other than match conditions, per request. */
export const POLICY_COST_LIMIT = 10_000_000;

/** Checks whether a user is authorized to make a request. */
export type CheckAccess = (user: Requester, query: AccessRequest) => AccessDecision;

export interface ExpressionDependencies {
  readonly view: Pick<ObjectView, 'get' | 'kinds'>;
  readonly checkAccess: CheckAccess;
  /** Converts custom resources to another version. */
  readonly convert: Convert;
}

export type Outcome =
  | { readonly ok: true; readonly value: Value }
  | { readonly ok: false; readonly error: string };

type Values = Readonly<Record<string, unknown>>;

/** The variables of all expressions about a request. `params` may be null. */
export function valuesOf(
  { view, checkAccess }: ExpressionDependencies,
  request: AdmissionRequest,
  form: ServedKind,
  params: KubernetesObject | null = null,
): Values {
  const { user, served, namespace, name, subresource } = request;
  const ask = (query: AccessRequest): AccessDecision => checkAccess(user, query);
  const { group, plural: resource } = served.names;
  const inNamespace = served.names.namespaced ? view.get('Namespace', '', namespace) : undefined;
  return {
    object: shown(request, form, request.object) ?? null,
    oldObject: shown(request, form, request.old) ?? null,
    request: describeRequest(request, form),
    namespaceObject: inNamespace ?? null,
    params,
    authorizer: authorizerOf(ask),
    'authorizer.requestResource': resourceCheckOf(ask, {
      group,
      resource,
      subresource,
      namespace,
      name,
    }),
  };
}

export function evaluateExpression(
  compiled: Compiled,
  text: string,
  values: Values,
  budget: Budget,
): Outcome {
  if (!compiled.ok) return { ok: false, error: `compilation error: ${compiled.problem}` };
  try {
    const value = compiled.expression.evaluate(values, new Budget(CALL_COST_LIMIT, budget));
    return { ok: true, value };
  } catch (error) {
    if (!(error instanceof ExpressionError)) throw error;
    return { ok: false, error: `expression '${text}' resulted in error: ${error.message}` };
  }
}
