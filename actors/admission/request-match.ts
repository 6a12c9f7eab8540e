// Decides whether a webhook or a policy matches a request, and in which version of the kind. Pure.

import type {
  AdmissionRule,
  MatchResources,
} from '../kinds/admissionregistration/admission-kinds.ts';
import type { KubernetesObject } from '../kinds/kinds.ts';
import type { ServedKind } from '../kinds/served-kinds.ts';
import { matchesLabels, selectorOf } from '../kinds/values/label-selectors.ts';
import type { ObjectView } from '../objects/objects.ts';
import { namespaceOf, type AdmissionRequest } from './admission-request.ts';

type Kinds = Pick<ObjectView, 'get' | 'kinds'>;

const has = (wanted: readonly string[] | undefined, value: string): boolean =>
  (wanted ?? []).some((one) => one === '*' || one === value);

function hasScope({ scope = '*' }: AdmissionRule, request: AdmissionRequest): boolean {
  return scope === '*' || (scope === 'Namespaced') === request.served.names.namespaced;
}

function ruleMatches(rule: AdmissionRule, request: AdmissionRequest, form: ServedKind): boolean {
  const { group, version, plural } = form.names;
  const { resourceNames = [] } = rule;
  return (
    has(rule.operations, request.operation) &&
    has(rule.apiGroups, group) &&
    has(rule.apiVersions, version) &&
    (rule.resources ?? []).some((text) => {
      const [resource, subresource = ''] = text.split('/', 2);
      return has([resource!], plural) && has([subresource], request.subresource);
    }) &&
    hasScope(rule, request) &&
    (resourceNames.length === 0 || resourceNames.includes(request.name))
  );
}

/** A version of the kind that one of the rules names, preferring the version of the request. */
function formIn(
  rules: readonly AdmissionRule[],
  { matchPolicy }: Pick<MatchResources, 'matchPolicy'>,
  request: AdmissionRequest,
  view: Kinds,
): ServedKind | undefined {
  const { served } = request;
  if (rules.some((rule) => ruleMatches(rule, request, served))) return served;
  if (matchPolicy !== 'Equivalent') return undefined;
  const others = view
    .kinds()
    .all.filter(({ id, names }) => id === served.id && names !== served.names);
  for (const rule of rules) {
    const found = others.find((form) => ruleMatches(rule, request, form));
    if (found !== undefined) return found;
  }
  return undefined;
}

/** A Namespace that is being written is matched by its own new labels. */
function namespaceLabels(request: AdmissionRequest, view: Kinds) {
  const { served, operation, subresource, object } = request;
  const isWritten = operation === 'CREATE' || operation === 'UPDATE';
  const namespace =
    served.id === 'Namespace' && subresource === '' && isWritten
      ? object
      : view.get('Namespace', '', namespaceOf(request));
  return namespace?.metadata?.labels;
}

function selects(
  { namespaceSelector = {}, objectSelector = {} }: MatchResources,
  request: AdmissionRequest,
  view: Kinds,
): boolean {
  const namespaces = selectorOf(namespaceSelector);
  const isOutside = namespaceOf(request) === '';
  const isThere =
    isOutside ||
    namespaces?.length === 0 ||
    matchesLabels(namespaces, namespaceLabels(request, view));
  if (!isThere) return false;
  const objects = selectorOf(objectSelector);
  const fits = (object: KubernetesObject | undefined): boolean =>
    object !== undefined && matchesLabels(objects, object.metadata?.labels);
  return objects?.length === 0 || fits(request.object) || fits(request.old);
}

/** The version of the kind in which the webhook must receive the request; undefined if the webhook does not match. */
export function webhookForm(
  webhook: Omit<MatchResources, 'resourceRules'> & { readonly rules?: AdmissionRule[] },
  request: AdmissionRequest,
  view: Kinds,
): ServedKind | undefined {
  const form = formIn(webhook.rules ?? [], webhook, request, view);
  return form !== undefined && selects(webhook, request, view) ? form : undefined;
}

/** Like `webhookForm`, for a policy or its binding. An empty list of rules matches every request. */
export function policyForm(
  match: MatchResources | undefined,
  request: AdmissionRequest,
  view: Kinds,
): ServedKind | undefined {
  if (match === undefined) return request.served;
  const { resourceRules = [], excludeResourceRules = [] } = match;
  const form =
    resourceRules.length === 0 ? request.served : formIn(resourceRules, match, request, view);
  if (form === undefined || !selects(match, request, view)) return undefined;
  return formIn(excludeResourceRules, match, request, view) === undefined ? form : undefined;
}
