// Records Events on an Ingress: what is missing, what has no effect, and why it is not served.

import { authorityProblem } from '../../objects/ingress/acme-authority.ts';
import { servedClassOf } from '../../objects/ingress/ingress-classes.ts';
import type { RouteWatch } from '../../objects/ingress/route-watch.ts';
import {
  servingAddresses,
  closedNodes,
  describeNodes,
} from '../../objects/ingress/ingress-readiness.ts';
import type { ObjectChange, ObjectView } from '../../objects/objects.ts';
import type { Stored } from '../../kinds/kinds.ts';
import { sameValue } from '../../kinds/rules/field-rules.ts';
import { NO_PLAN, parseWorkKey, workKey } from '../duties/controller.ts';
import type { Controller, Moment, Note, Plan } from '../duties/controller.ts';
import { ingressKeys, withRouteTable } from './table-keys.ts';

/** How long to wait before reporting missing Services and Secrets, which are often created after their Ingress. */
const GRACE_MS = 5_000;

const keyOf = ({ metadata }: Stored<'Ingress'>): string =>
  workKey(metadata?.namespace, metadata?.name);

function keysOf(
  { kind, key, object, previous }: ObjectChange,
  view: ObjectView,
): readonly string[] {
  if (kind === 'Node') {
    const [next, old] = [object, previous].map((node) => closureOf(node as Stored<'Node'>));
    return next === undefined || next === old ? [] : view.list('Ingress').map(keyOf);
  }
  if (kind === 'IngressClass') {
    const [next, old] = [object, previous].map(
      (one) => one && authorityProblem(one as Stored<'IngressClass'>),
    );
    return next === undefined || next === old ? [] : view.list('Ingress').map(keyOf);
  }
  const [next, old] = [object, previous].map((one) => asked(one as Stored<'Ingress'>));
  return object === undefined || sameValue(next, old) ? [] : [workKey(key.namespace, key.name)];
}

const closureOf = (node: Stored<'Node'> | undefined): string | undefined =>
  node === undefined ? undefined : closedNodes([node])[0]?.message;

/** The parts of an Ingress on which the Events depend, which exclude its status. */
const asked = (ingress: Stored<'Ingress'> | undefined): unknown =>
  ingress && [ingress.spec ?? null, ingress.metadata?.annotations ?? null];

export function ingressNotes(routes: RouteWatch): Controller {
  const reconcile = (view: ObjectView, key: string, { nowMs }: Moment): Plan => {
    const { namespace, name } = parseWorkKey(key);
    const about = view.get('Ingress', namespace, name);
    const ingressClass = about && servedClassOf(about, view);
    if (about === undefined || ingressClass === undefined) return NO_PLAN;
    const ageMs = nowMs - Date.parse(about.metadata?.creationTimestamp ?? '');
    if (ageMs < GRACE_MS) return { writes: [], requeueAfterMs: GRACE_MS - ageMs };
    const note = (reason: string, message: string): Note => ({
      kind: 'Ingress',
      about,
      type: 'Warning',
      reason,
      message,
    });
    const unasked = about.spec?.tls === undefined ? undefined : authorityProblem(ingressClass);
    const closed = servingAddresses(view).length > 0 ? [] : closedNodes(view.list('Node'));
    return {
      writes: [],
      notes: [
        ...routes
          .table()
          .problemsOf({ kind: 'Ingress', namespace, name })
          .map(({ reason, message }) => note(reason, message)),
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
    kinds: ['Ingress', 'IngressClass', 'Node'],
    keysOf,
    allKeys: (view) => view.list('Ingress').map(keyOf),
    reconcile,
  };
  return withRouteTable(controller, routes, ingressKeys);
}
