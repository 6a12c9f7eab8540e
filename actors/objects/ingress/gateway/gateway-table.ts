// Expands the Gateways and routes that fit into the budget into ports, HTTP routes, streams and certificates. Pure.

import type { ObjectView } from '../../objects.ts';
import { certificateClaim } from '../certificate-choice.ts';
import type { Claims } from '../claims.ts';
import type { HostOwners, HostRefusal } from '../host-owners.ts';
import { ownerKey, hostPortKey } from '../http-routes.ts';
import type {
  Certificate,
  ListenPort,
  HostPort,
  HttpRoute,
  RouteProblem,
  StreamRoute,
} from '../http-routes.ts';
import { pathClaim } from '../route-order.ts';
import { backendOf } from './backend-references.ts';
import type { RouteKind } from './gateway-kinds.ts';
import { isServed, portClaim, type EvaluatedListener } from './gateway-listeners.ts';
import { deepWildcard, isNarrower, hostPortsOf } from './gateway-routes.ts';
import type { ReadGateway, ReadRoute } from './gateway-routes.ts';
import { readRules } from './route-rules.ts';

type View = Pick<ObjectView, 'get' | 'list'>;

interface RouteHostPort extends HostPort {
  readonly gateway: ReadGateway;
  readonly listener: EvaluatedListener;
}

export interface ClaimedGateways {
  readonly gateways: readonly ReadGateway[];
  readonly routes: readonly (ReadRoute & { readonly ports: readonly RouteHostPort[] })[];
}

export interface GatewayTable {
  readonly routes: readonly HttpRoute[];
  readonly streams: readonly StreamRoute[];
  /** The hosts and ports that have their own listener, whether or not routes are attached. */
  readonly ports: readonly HostPort[];
  readonly certificates: readonly Certificate[];
  readonly doors: readonly ListenPort[];
}

const listenerHostPort = ({ listenPort, listener }: EvaluatedListener): HostPort => ({
  port: listenPort.port,
  host: listener.hostname ?? '',
});

/**
 * A Gateway claims the hosts of its listeners and routes for its own namespace, even while a certificate's Secret is
 * missing.
 */
export function claimGatewayHosts(
  given: readonly ReadGateway[],
  routes: readonly ReadRoute[],
  claims: Claims,
  owners: HostOwners,
): ClaimedGateways {
  // A Gateway with `parametersRef` is not accepted, because the unread parameters may restrict access to it.
  const gateways = given.filter(({ gateway }) => !gateway.spec.infrastructure?.parametersRef);
  const accepted = new Set(gateways);
  const isOpen = ({ refusal, conflict }: EvaluatedListener): boolean => !refusal && !conflict;
  for (const { owner, gateway, listeners } of gateways) {
    for (const one of listeners.filter(isOpen)) {
      portClaim(claims, gateway, one.listener).take();
      owners.claim(owner.namespace, listenerHostPort(one));
    }
  }
  const placed = routes.map((route) => {
    const hostPorts = route
      .attachments()
      .filter(({ gateway, listener }) => accepted.has(gateway) && isOpen(listener))
      .flatMap((one) =>
        hostPortsOf(one).map((hostPort) => ({
          ...hostPort,
          gateway: one.gateway,
          listener: one.listener,
        })),
      );
    for (const hostPort of hostPorts) owners.claim(hostPort.gateway.owner.namespace, hostPort);
    return { ...route, ports: hostPorts };
  });
  return { gateways, routes: placed };
}

const isLive = ({ gateway, listener }: Pick<RouteHostPort, 'gateway' | 'listener'>): boolean =>
  gateway.isHere && isServed(listener);

export function gatewayTable(
  claimed: ClaimedGateways,
  view: View,
  claims: Claims,
  owners: HostOwners,
  problems: RouteProblem[],
): GatewayTable {
  const placed = claimed.routes.map((route) => ({
    ...route,
    ports: allowedHostPorts(route, owners, problems),
  }));
  // A namespace that owns a host lets another namespace's listener serve the host by attaching a route for it.
  const routed = new Set(
    placed.flatMap(({ ports }) =>
      ports.map(
        ({ gateway, ...hostPort }) => `${ownerKey(gateway.owner)} ${hostPortKey(hostPort)}`,
      ),
    ),
  );
  const live = claimed.gateways.flatMap((gateway) =>
    gateway.listeners.flatMap((listener) => {
      const { owner } = gateway;
      const hostPort = listenerHostPort(listener);
      certificateClaim(claims, owner, hostPort);
      if (!isLive({ gateway, listener })) return [];
      const own = { ...hostPort, host: deepWildcard(hostPort.host) };
      const refusal = routed.has(`${ownerKey(owner)} ${hostPortKey(own)}`)
        ? undefined
        : owners.refuseGateway(owner.namespace, owner.namespace, hostPort);
      if (refusal !== undefined) problems.push({ owner, ...refusal });
      return { gateway, listener, own, hasHost: refusal === undefined };
    }),
  );
  const hosted = live.filter(({ hasHost }) => hasHost);
  const routes: HttpRoute[] = [];
  for (const { kind, route, ports } of placed) {
    if (isStream(kind) || ports.length === 0) continue;
    const rules = readRules(route, kind, view);
    for (const hostPort of ports) {
      const { port, host, gateway } = hostPort;
      for (const rule of rules) {
        const one = { ...rule, port, host, gatewayNamespace: gateway.owner.namespace };
        if (isLive(hostPort)) routes.push(one);
        else pathClaim(claims, one);
      }
    }
  }
  return {
    routes,
    streams: streamsOf(placed, view, claims),
    doors: live.map(({ listener }) => listener.listenPort),
    certificates: hosted.flatMap(({ listener }) => listener.certificates.slice(0, 1)),
    ports: hosted
      .filter(({ gateway, listener }) => gateway.listeners.some((one) => isNarrower(listener, one)))
      .map(({ own }) => own),
  };
}

function allowedHostPorts(
  { owner, ports }: ClaimedGateways['routes'][number],
  owners: HostOwners,
  problems: RouteProblem[],
): readonly RouteHostPort[] {
  const refusals = new Map<ReadGateway, HostRefusal>();
  const allowed = ports.filter((hostPort) => {
    const refusal = owners.refuseGateway(
      hostPort.gateway.owner.namespace,
      owner.namespace,
      hostPort,
    );
    if (refusal !== undefined) refusals.set(hostPort.gateway, refusal);
    return refusal === undefined;
  });
  for (const [gateway, refusal] of refusals) {
    const parent = `${gateway.owner.namespace}/${gateway.owner.name}`;
    const isPartial = allowed.some((hostPort) => hostPort.gateway === gateway);
    problems.push({ owner, ...refusal, parent, isPartial });
  }
  return allowed;
}

const isStream = (kind: RouteKind): boolean => kind === 'TLSRoute' || kind === 'TCPRoute';

/**
 * A TLSRoute or TCPRoute takes all connections to its host, so it is served only if no route of any kind claimed the
 * host earlier.
 */
function streamsOf(
  routes: ClaimedGateways['routes'],
  view: View,
  claims: Claims,
): readonly StreamRoute[] {
  const firsts = new Map<string, { route: ReadRoute; place: RouteHostPort; ticket: number }>();
  for (const route of routes) {
    for (const hostPort of route.ports) {
      const key = hostPortKey(hostPort);
      const ticket = claims
        .declare(route.owner.namespace, `${ownerKey(route.owner)} ${key}`)
        .take();
      const isFirst = ticket < (firsts.get(key)?.ticket ?? Infinity);
      if (isFirst && isLive(hostPort)) firsts.set(key, { route, place: hostPort, ticket });
    }
  }
  return [...firsts.values()].flatMap(({ route: { owner, kind, route }, place: hostPort }) => {
    if (!isStream(kind)) return [];
    const backends = (route.spec.rules ?? [])
      .flatMap(({ backendRefs = [] }) => backendRefs)
      .map((ref) => backendOf(ref, kind, owner.namespace, view))
      .flatMap((found) => ('backend' in found ? [found.backend] : []));
    const isPassed = hostPort.listener.listener.tls?.mode === 'Passthrough';
    const type = kind === 'TCPRoute' ? 'plain' : isPassed ? 'passed' : 'opened';
    return { owner, port: hostPort.port, host: hostPort.host, type, backends };
  });
}
