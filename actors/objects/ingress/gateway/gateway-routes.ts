// Reads Gateways and their routes: the listeners and hosts that each route attaches to, and the route's cost in the
// proxy's budget. Pure.

import { addressesOfNode } from '../../routing/machine-ports.ts';
import type { ObjectView } from '../../objects.ts';
import { certificateEntries, LISTENER_ENTRIES, type Expense } from '../budget.ts';
import type { Claims } from '../claims.ts';
import type { HostPort } from '../http-routes.ts';
import { isServedAt } from './gateway-address.ts';
import { listGateway, ROUTE_KINDS, sortByAge } from './gateway-kinds.ts';
import type { Gateway, GatewayRoute, RouteKind } from './gateway-kinds.ts';
import { isOurs, listenersOf, sharedPorts, type EvaluatedListener } from './gateway-listeners.ts';
import { isBelow, join, parentKey } from './route-parents.ts';
import { ruleEntries } from './route-rules.ts';

type View = Pick<ObjectView, 'get' | 'list'>;

export interface ReadGateway extends Expense {
  readonly gateway: Gateway;
  readonly listeners: readonly EvaluatedListener[];
  /** False if the Gateway requests only addresses of other machines. The Gateway still claims its hosts and ports. */
  readonly isHere: boolean;
  /** The number of routes of each listener. */
  readonly attachedRoutes: Map<EvaluatedListener, number>;
}

export interface RouteAttachment {
  readonly gateway: ReadGateway;
  readonly listener: EvaluatedListener;
  readonly hosts: readonly string[];
}

export interface ReadRoute extends Expense {
  readonly kind: RouteKind;
  readonly route: GatewayRoute;
  /** Computed again on each call: the routes that do not fit into the budget would hold too much memory. */
  readonly attachments: () => readonly RouteAttachment[];
}

export interface ReadGateways {
  /** The Gateways by NAMESPACE/NAME, oldest first. */
  readonly gateways: ReadonlyMap<string, ReadGateway>;
  readonly routes: readonly ReadRoute[];
}

export function readGateways(view: View, claims: Claims, node?: string): ReadGateways {
  const here = node === undefined ? undefined : addressesOfNode(view.get('Node', '', node));
  const shared = sharedPorts(view, claims);
  const ours = listGateway(view, 'Gateway').filter((gateway) => isOurs(gateway, view));
  const gateways = new Map(
    sortByAge(ours, (gateway) => gateway).map((gateway): [string, ReadGateway] => {
      const { namespace = '', name = '' } = gateway.metadata ?? {};
      const listeners = listenersOf(gateway, view, shared);
      const entries = listeners.reduce(
        (sum, { certificates: [first] }) =>
          sum + LISTENER_ENTRIES + (first === undefined ? 0 : certificateEntries(first.pem)),
        0,
      );
      const isHere = here === undefined || isServedAt(gateway, view, here);
      const owner = { kind: 'Gateway', namespace, name } as const;
      const attachedRoutes = new Map<EvaluatedListener, number>();
      return [
        `${namespace}/${name}`,
        { owner, entries, gateway, listeners, isHere, attachedRoutes },
      ];
    }),
  );
  const all = (gateways.size === 0 ? [] : ROUTE_KINDS).flatMap((kind) =>
    listGateway(view, kind).map((route) => ({ kind, route })),
  );
  const routes = sortByAge(all, ({ route }) => route).map(({ kind, route }): ReadRoute => {
    const { namespace = '', name = '' } = route.metadata ?? {};
    const attachments = (): readonly RouteAttachment[] => attach(route, kind, gateways, view);
    let hostCount = 0;
    for (const { gateway, listener, hosts } of attachments()) {
      gateway.attachedRoutes.set(listener, (gateway.attachedRoutes.get(listener) ?? 0) + 1);
      hostCount += hosts.length;
    }
    const entries = 2 * hostCount + ruleEntries(route, kind, hostCount, view);
    return { owner: { kind, namespace, name }, entries, kind, route, attachments };
  });
  return { gateways, routes };
}

/** Attaches a route to each listener at most once, however many of its parentRefs select the listener. */
function attach(
  route: GatewayRoute,
  kind: RouteKind,
  gateways: ReadonlyMap<string, ReadGateway>,
  view: View,
): readonly RouteAttachment[] {
  const attachments = new Map<EvaluatedListener, RouteAttachment>();
  for (const parent of route.spec.parentRefs ?? []) {
    const gateway = gateways.get(parentKey(parent, route));
    if (gateway === undefined) continue;
    const joined = join(parent, route, kind, gateway.gateway, gateway.listeners, view);
    for (const one of 'attachments' in joined ? joined.attachments : []) {
      attachments.set(one.listener, { ...one, gateway });
    }
  }
  return [...attachments.values()];
}

/** In the Gateway API, a wildcard also matches more than one label. */
export const deepWildcard = (host: string): string => host.replace(/^\*\./, '**.');

/**
 * The hosts and ports at which a route is served: its listener's hosts, except those that a more specific listener
 * matches.
 */
export function hostPortsOf({ gateway, listener, hosts }: RouteAttachment): readonly HostPort[] {
  const narrower = gateway.listeners.filter((other) => isNarrower(other, listener));
  return hosts
    .filter((host) => !narrower.some((other) => covers(other.listener.hostname!, host)))
    .map((host) => ({ port: listener.listenPort.port, host: deepWildcard(host) }));
}

const covers = (wide: string, host: string): boolean => wide === host || isBelow(host, wide);

/** Whether a listener takes some of the hosts of another listener on the same port. */
export const isNarrower = (one: EvaluatedListener, other: EvaluatedListener): boolean => {
  if (one.listenPort.port !== other.listenPort.port) return false;
  const [own = '', wide = ''] = [one.listener.hostname, other.listener.hostname];
  return own !== '' && own !== wide && (wide === '' || isBelow(own, wide));
};
