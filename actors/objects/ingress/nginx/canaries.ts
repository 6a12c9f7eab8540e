// Adds the routes of canary Ingresses and of default-backend Services around the routes that they belong to. Pure.

import { ownerName, withoutEndSlashes } from '../http-routes.ts';
import type { HostRoutes, HttpRoute, RequestCondition, RouteProblem } from '../http-routes.ts';
import type { RouteSettings } from '../route-settings.ts';
import type { CanaryRules } from './traffic-annotations.ts';

export interface Canary {
  readonly route: HttpRoute;
  readonly rules: CanaryRules;
}

/** The most routes that a canary adds to one route. */
export const CANARY_ROUTES_LIMIT = 7;

const HAS_PODS: RequestCondition = { type: 'ready', name: '', value: '', isPattern: false };

const keyOf = ({ owner, host, path }: HttpRoute): string =>
  `${owner.namespace} ${host} ${path.type === 'exact'} ${withoutEndSlashes(path.path)}`;

/** `canaries` must be sorted oldest first: a route has only one. */
export function withAlternatives(
  hosts: readonly HostRoutes[],
  canaries: readonly Canary[],
  problems: RouteProblem[],
): readonly HostRoutes[] {
  const oldest = new Map(canaries.toReversed().map((one) => [keyOf(one.route), one]));
  const used = new Set<Canary>();
  const expand = (route: HttpRoute): readonly HttpRoute[] => {
    const canary = route.owner.kind === 'Ingress' ? oldest.get(keyOf(route)) : undefined;
    if (canary === undefined) return withDefaultService(route);
    used.add(canary);
    return canaryRoutes(route, canary).flatMap(withDefaultService);
  };
  const isPlain = ({ routes }: HostRoutes): boolean =>
    oldest.size === 0 && routes.every(({ whenEmpty }) => whenEmpty === undefined);
  const result = hosts.map((one) =>
    isPlain(one) ? one : { ...one, routes: one.routes.flatMap(expand) },
  );
  for (const { route } of canaries.filter((one) => !used.has(one))) {
    const { owner, host, path } = route;
    const first = oldest.get(keyOf(route))!;
    const why = used.has(first)
      ? `${ownerName(first.route.owner)} is its canary already`
      : `no other Ingress of namespace ${owner.namespace} serves it`;
    const message = `the canary gets no requests for ${host || 'any host'} with the path ${path.path}: ${why}`;
    problems.push({ owner, reason: 'CanaryNotServed', message });
  }
  return result;
}

function withDefaultService({ whenEmpty, ...route }: HttpRoute): readonly HttpRoute[] {
  if (whenEmpty === undefined) return [route];
  const { conditions = [], settings } = route;
  // The default-backend Service speaks plain HTTP, but the route's access restrictions still apply.
  const { protocol: _protocol, backendTls: _tls, cookie: _cookie, ...kept } = settings;
  const requestHeaders = [
    ...(kept.requestHeaders ?? []),
    { type: 'set', name: 'X-Code', value: '503' } as const,
    { type: 'set', name: 'X-Format', value: [{ variable: 'http_accept' }] } as const,
    { type: 'set', name: 'X-Namespace', value: route.owner.namespace } as const,
    { type: 'set', name: 'X-Ingress-Name', value: route.owner.name } as const,
  ];
  return [
    { ...route, conditions: [...conditions, HAS_PODS] },
    { ...route, backends: [whenEmpty], settings: { ...kept, requestHeaders } },
  ];
}

/** The routes in ingress-nginx's order of precedence: session affinity, header, cookie, weight. */
function canaryRoutes(original: HttpRoute, { route, rules }: Canary): readonly HttpRoute[] {
  const { header, headerValue, headerPattern, cookie, weight, total, isSticky } = rules;
  const { cookie: affinity, ...inherited } = original.settings;
  const sticky = isSticky ? affinity : undefined;
  const marked = (choice: string, own = sticky): RouteSettings =>
    own === undefined ? {} : { cookie: { ...own, ...(sticky && { canaryChoice: choice }) } };
  const main = { ...original, settings: { ...original.settings, ...marked('never') } };
  const settings = {
    ...inherited,
    ...route.settings,
    ...marked('always', sticky ?? route.settings.cookie),
  };
  const { whenEmpty: _whenEmpty, ...shared } = original;
  const toCanary = (condition: RequestCondition): HttpRoute => ({
    ...shared,
    owner: route.owner,
    backends: route.backends,
    settings,
    conditions: [HAS_PODS, condition],
  });
  const alwaysOrNever = (type: 'header' | 'cookie', name?: string): readonly HttpRoute[] =>
    name === undefined
      ? []
      : [
          toCanary({ type, name, value: 'always', isPattern: false }),
          { ...main, conditions: [{ type, name, value: 'never', isPattern: false }] },
        ];
  const value = headerValue ?? headerPattern;
  return [
    ...alwaysOrNever('cookie', sticky && `${sticky.name}-canary`),
    ...(header === undefined || value === undefined
      ? alwaysOrNever('header', header)
      : [toCanary({ type: 'header', name: header, value, isPattern: headerValue === undefined })]),
    ...alwaysOrNever('cookie', cookie),
    ...(weight === 0
      ? []
      : [toCanary({ type: 'share', name: '', value: `${weight}/${total}`, isPattern: false })]),
    main,
  ];
}
