// Route attachment: which listeners a route attaches to, for which hosts, and why it attaches to no others. Pure.

import { matchesLabels, selectorOf } from '../../../kinds/values/label-selectors.ts';
import type { ObjectView } from '../../objects.ts';
import type { EvaluatedListener, ConditionReason } from './gateway-listeners.ts';
import {
  GATEWAY_GROUP,
  type Gateway,
  type GatewayRoute,
  type Listener,
  type ParentReference,
  type RouteKind,
} from './gateway-kinds.ts';

export interface Attachment {
  readonly listener: EvaluatedListener;
  /** The hostnames served through the listener. Empty for all hosts; `*.example.com` for any subdomain. */
  readonly hosts: readonly string[];
}

type Joined = { readonly attachments: readonly Attachment[] } | ConditionReason;

/** NAMESPACE/NAME of the Gateway that a route refers to; empty if its parent is of another kind. */
export const parentKey = (
  { group = GATEWAY_GROUP, kind = 'Gateway', namespace, name }: ParentReference,
  route: GatewayRoute,
): string =>
  group === GATEWAY_GROUP && kind === 'Gateway'
    ? `${namespace ?? route.metadata?.namespace}/${name}`
    : '';

export function join(
  { sectionName, port }: ParentReference,
  route: GatewayRoute,
  kind: RouteKind,
  gateway: Gateway,
  listeners: readonly EvaluatedListener[],
  view: Pick<ObjectView, 'get'>,
): Joined {
  const named = listeners.filter(
    ({ listener }) =>
      (sectionName === undefined || listener.name === sectionName) &&
      (port === undefined || listener.port === port),
  );
  if (named.length === 0) {
    return { reason: 'NoMatchingParent', message: 'the Gateway has no such listener' };
  }
  const open = named.filter(
    ({ listener, kinds }) =>
      kinds.includes(kind) && takesFrom(listener, gateway, route.metadata?.namespace ?? '', view),
  );
  if (open.length === 0) {
    const message = `no listener allows a ${kind} from this namespace`;
    return { reason: 'NotAllowedByListeners', message };
  }
  const attachments = open
    .map((listener) => ({
      listener,
      hosts: sharedHosts(listener.listener.hostname ?? '', route.spec.hostnames ?? []),
    }))
    .filter(({ hosts }) => hosts.length > 0);
  return attachments.length === 0
    ? { reason: 'NoMatchingListenerHostname', message: 'no listener has one of its host names' }
    : { attachments };
}

function takesFrom(
  { allowedRoutes }: Listener,
  { metadata }: Gateway,
  namespace: string,
  view: Pick<ObjectView, 'get'>,
): boolean {
  const { from = 'Same', selector } = allowedRoutes?.namespaces ?? {};
  if (from === 'All') return true;
  if (from === 'Same') return namespace === metadata?.namespace;
  if (from !== 'Selector') return false;
  const labels = view.get('Namespace', '', namespace)?.metadata.labels;
  return matchesLabels(selectorOf(selector), labels);
}

/** The intersection of the listener's and the route's hostnames. A wildcard matches one or more labels. */
export function sharedHosts(listener: string, route: readonly string[]): readonly string[] {
  if (listener === '') return route.length === 0 ? [''] : route;
  if (route.length === 0) return [listener];
  return route.flatMap((host) => {
    if (host === listener || isBelow(host, listener)) return [host];
    return isBelow(listener, host) ? [listener] : [];
  });
}

/** Whether a wildcard matches this host, or this narrower wildcard. */
export const isBelow = (host: string, wildcard: string): boolean =>
  wildcard.startsWith('*.') && host !== wildcard && host.endsWith(wildcard.slice(1));
