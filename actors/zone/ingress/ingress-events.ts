// Records Events on an Ingress: what is missing, what has no effect, and why it is not served.

import { authorityProblem } from '../../objects/ingress/acme-authority.ts';
import {
  INGRESS_CLASS,
  INGRESS_CONTROLLER,
  missingClassOf,
  servedClassOf,
} from '../../objects/ingress/ingress-classes.ts';
import { NGINX_PREFIX } from '../../objects/ingress/nginx/unsupported-restrictions.ts';
import type { RouteWatch } from '../../objects/ingress/route-watch.ts';
import {
  servingAddresses,
  closedNodes,
  describeNodes,
} from '../../objects/ingress/ingress-readiness.ts';
import type { ObjectChange, ObjectView } from '../../objects/objects.ts';
import { SERVICE_LABEL } from '../../objects/routing/service-slices.ts';
import type { KindId, Stored } from '../../kinds/kinds.ts';
import { sameValue } from '../../kinds/rules/field-rules.ts';
import { NO_PLAN, parseWorkKey, workKey, workKeyOf } from '../duties/controller.ts';
import type { Controller, Moment, Note, Plan } from '../duties/controller.ts';
import { ingressKeys, withRouteTable } from './table-keys.ts';

/** How long to wait before reporting missing Services and Secrets, which are often created after their Ingress. */
const GRACE_MS = 5_000;

const OWN_KINDS: readonly KindId[] = ['Ingress', 'IngressClass', 'Node'];

/** Finds the network policies that keep the proxy from the pods of an Ingress. */
export interface PolicyCheck {
  readonly kinds: readonly KindId[];
  /** With `service`, only the backends of that name are checked. */
  readonly problemsOf: (
    view: ObjectView,
    ingress: Stored<'Ingress'>,
    service?: string,
  ) => readonly string[];
}

/** The Ingresses that may have backends in a namespace, or in any namespace if its name is empty. */
function mayLeadTo(view: ObjectView, namespace: string): readonly Stored<'Ingress'>[] {
  const names = (text = ''): boolean => text.includes(`.${namespace}`);
  const aliases = view.list('Service').filter(({ spec }) => names(spec?.externalName));
  const users = new Set([namespace, ...aliases.map(({ metadata }) => metadata.namespace)]);
  return view
    .list('Ingress')
    .filter(
      ({ metadata }) =>
        namespace === '' ||
        users.has(metadata.namespace) ||
        names(metadata.annotations?.[`${NGINX_PREFIX}auth-url`]),
    );
}

/** The Ingresses that are blocked after a change of a policy or of a Service's pods. */
function blockedKeys(
  { kind, key, object }: ObjectChange,
  view: ObjectView,
  { problemsOf }: PolicyCheck,
): readonly string[] {
  const isSlice = kind === 'EndpointSlice';
  const service = isSlice ? (object?.metadata.labels?.[SERVICE_LABEL] ?? '') : undefined;
  const { namespace } = key;
  const candidates = isSlice ? view.list('Ingress', namespace) : mayLeadTo(view, namespace);
  return candidates.filter((one) => problemsOf(view, one, service).length > 0).map(workKeyOf);
}

/** Another controller may serve a class without an IngressClass, and then writes the status. */
function classProblem(ingress: Stored<'Ingress'>, view: ObjectView): string | undefined {
  const name = missingClassOf(ingress, view);
  return name === undefined || (ingress.status?.loadBalancer?.ingress ?? []).length > 0
    ? undefined
    : `it is not served, because there is no IngressClass ${name}: use the class ${INGRESS_CLASS}, or create ${name} with the controller ${INGRESS_CONTROLLER}`;
}

function keysOf(
  { kind, key, object, previous }: ObjectChange,
  view: ObjectView,
): readonly string[] {
  if (kind === 'Node') {
    const [next, old] = [object, previous].map((node) => closureOf(node as Stored<'Node'>));
    return next === undefined || next === old ? [] : view.list('Ingress').map(workKeyOf);
  }
  if (kind === 'IngressClass') {
    if (object === undefined) return view.list('Ingress').map(workKeyOf);
    const [next, old] = [object, previous].map(
      (one) => one && authorityProblem(one as Stored<'IngressClass'>),
    );
    return next === undefined || next === old ? [] : view.list('Ingress').map(workKeyOf);
  }
  const [next, old] = [object, previous].map((one) => asked(one as Stored<'Ingress'>));
  return object === undefined || sameValue(next, old) ? [] : [workKey(key.namespace, key.name)];
}

const closureOf = (node: Stored<'Node'> | undefined): string | undefined =>
  node === undefined ? undefined : closedNodes([node])[0]?.message;

/** The parts of an Ingress on which the Events depend, which exclude its status. */
const asked = (ingress: Stored<'Ingress'> | undefined): unknown =>
  ingress && [ingress.spec ?? null, ingress.metadata.annotations ?? null];

export function ingressNotes(routes: RouteWatch, policies?: PolicyCheck): Controller {
  const reconcile = (view: ObjectView, key: string, { nowMs }: Moment): Plan => {
    const { namespace, name } = parseWorkKey(key);
    const about = view.get('Ingress', namespace, name);
    const ingressClass = about && servedClassOf(about, view);
    const unclassed = about && classProblem(about, view);
    if (about === undefined || (ingressClass ?? unclassed) === undefined) return NO_PLAN;
    const ageMs = nowMs - Date.parse(about.metadata.creationTimestamp ?? '');
    if (ageMs < GRACE_MS) return { writes: [], requeueAfterMs: GRACE_MS - ageMs };
    const note = (reason: string, message: string): Note => ({
      kind: 'Ingress',
      about,
      type: 'Warning',
      reason,
      message,
    });
    if (ingressClass === undefined)
      return { writes: [], notes: [note('ClassMissing', unclassed!)] };
    const unasked = about.spec?.tls === undefined ? undefined : authorityProblem(ingressClass);
    const closed = servingAddresses(view).length > 0 ? [] : closedNodes(view.list('Node'));
    return {
      writes: [],
      notes: [
        ...routes
          .table()
          .problemsOf({ kind: 'Ingress', namespace, name })
          .map(({ reason, message }) => note(reason, message)),
        ...(policies?.problemsOf(view, about) ?? []).map((why) => note('BlockedByPolicy', why)),
        ...(unasked === undefined ? [] : [note('CertificateNotAsked', unasked)]),
        ...(closed.length === 0
          ? []
          : [note('NotAnswered', `no machine serves it: ${describeNodes(closed)}`)]),
      ],
    };
  };
  const controller: Controller = {
    name: 'ingress-notes',
    writes: {},
    awaits: ['Ingress'],
    kinds: [...OWN_KINDS, ...(policies ? [...policies.kinds, 'EndpointSlice' as const] : [])],
    keysOf: (change, view) =>
      policies && !OWN_KINDS.includes(change.kind)
        ? blockedKeys(change, view, policies)
        : keysOf(change, view),
    allKeys: (view) => view.list('Ingress').map(workKeyOf),
    reconcile,
  };
  return withRouteTable(controller, routes, ingressKeys);
}
