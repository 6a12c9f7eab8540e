// Hands the routes of a project's proxy to Skein's ingress, or tells the user which line does that. Pure.

import type { ComposeService, KeyPath } from '../../project.ts';
import type { Reporter, TranslationInput } from '../context.ts';
import { EXTENSION, isHostName } from '../extension.ts';
import { untranslatableText } from '../ingresses.ts';
import {
  isGuarded,
  routeText,
  routeUrl,
  type Route,
  type ProxyRoute,
  type HandedRoute,
  type Handover,
} from '../route.ts';
import { caddyRoutes } from './caddy-routes.ts';
import {
  proxyKindOf,
  REPLACE_LINE,
  replacedProxies,
  replacesProxy,
  type ProxyKind,
} from './docker-clients.ts';
import { nginxProxyRoutes } from './nginx-proxy-routes.ts';
import type { ProxyInput } from './proxy-routes.ts';
import { traefikRoutes } from './traefik-routes.ts';
import { PRE_START_OF } from '../../read/pre-start.ts';

const READERS: Readonly<Record<ProxyKind, (input: ProxyInput) => readonly ProxyRoute[]>> = {
  traefik: traefikRoutes,
  'nginx-proxy': nginxProxyRoutes,
  caddy: caddyRoutes,
};

export const isProxyLabel = (label: string): boolean =>
  /^(traefik\.|caddy(_\d+)?(\.|$))/i.test(label);

function mayReach({ networks }: ComposeService, service: ComposeService | undefined): boolean {
  // The host's network reaches every other.
  if (networks === undefined || service?.networks === undefined) return true;
  return Object.keys(service.networks).some((network) => Object.hasOwn(networks, network));
}

function readRoutes(input: TranslationInput, warn: Reporter['warn']): readonly ProxyRoute[] {
  const proxies = Object.entries(input.project.enabled.services).flatMap(([key, service]) => {
    const kind = proxyKindOf(service);
    return kind === undefined ? [] : { kind, proxy: { key, service } };
  });
  // Without a proxy of its own, the project is written for one that several projects share.
  const shared = Object.keys(READERS).map((kind) => ({
    kind: kind as ProxyKind,
    proxy: undefined,
  }));
  const { services } = input.project.enabled;
  return (proxies.length > 0 ? proxies : shared)
    .flatMap(({ kind, proxy }) =>
      READERS[kind]({ ...input, proxy, warn }).map((route) =>
        proxy === undefined ||
        route.service === undefined ||
        mayReach(proxy.service, services[route.service])
          ? route
          : { ...route, closed: route.closed ?? 'its service shares no network with the proxy' },
      ),
    )
    .filter(({ service = '' }) => services[service]?.[PRE_START_OF] === undefined);
}

/** Whether `one` matches all requests of `other`. */
const covers = (one: Route, other: Route): boolean =>
  one.host === other.host &&
  (one.match === 'exact'
    ? other.match === 'exact' && one.path === other.path
    : other.path.startsWith(one.path));

/**
 * The routes that get requests. An Ingress prefers the longest path, and has one route for both HTTP and HTTPS. So a
 * route that a higher one covers is dropped, and of two equal routes the one with TLS or with a protection stays.
 */
function reachable(all: readonly ProxyRoute[]): readonly ProxyRoute[] {
  const answering = all.filter(({ isOnlyToHttps }) => isOnlyToHttps !== true);
  const specificity = ({ path, match }: Route): number => path.length + Number(match === 'exact');
  const ranked = answering.toSorted(
    (a, b) =>
      Number(b.tls) - Number(a.tls) ||
      b.priority - a.priority ||
      specificity(b) - specificity(a) ||
      Number(isGuarded(b)) - Number(isGuarded(a)),
  );
  const isHidden = (route: ProxyRoute, index: number): boolean =>
    ranked
      .slice(0, index)
      .some(
        (higher) =>
          covers(higher, route) &&
          (higher.tls === route.tls || covers(route, higher) || isGuarded(higher)),
      );
  const visible = new Set(ranked.filter((route, index) => !isHidden(route, index)));
  return answering.filter((route) => visible.has(route));
}

/** Traefik prefers the longer rule, so `Host(a) || Host(b)` may take the requests of a protected path. */
function reportHiddenProtections(read: readonly ProxyRoute[], warn: Reporter['warn']): void {
  const visible = reachable(read);
  for (const hidden of read.filter((route) => isGuarded(route) && !visible.includes(route))) {
    const covering = visible.filter((route) => covers(route, hidden) && route.tls === hidden.tls);
    if (covering.length > 0 && !covering.some(isGuarded))
      warn(
        'open-as-before',
        hidden.at,
        `does not protect ${routeUrl(hidden)}: as under the proxy, the open route ${routeUrl(covering[0]!)} comes first. Give the protected one a higher priority`,
      );
  }
}

/** An Ingress cannot choose a route by the client's address. */
function reportAddressMatches(read: readonly ProxyRoute[], warn: Reporter['warn']): void {
  for (const route of reachable(read).filter(({ matchesByAddress }) => matchesByAddress)) {
    const hasNext = read.some(
      (other) =>
        String(other.at) !== String(route.at) &&
        other.tls === route.tls &&
        (covers(other, route) || covers(route, other)) &&
        other.priority <= route.priority,
    );
    if (hasNext)
      warn(
        'not-served',
        route.at,
        `refuses other addresses at ${routeUrl(route)}, which the proxy passes to its next router: to serve them, remove this router`,
      );
  }
}

/** A closed route stays as a refusal, because a wider route would otherwise serve its requests. */
function settle(
  { project }: TranslationInput,
  read: readonly ProxyRoute[],
  warn: Reporter['warn'],
): readonly HandedRoute[] {
  const runs = (key: string | undefined): key is string =>
    key !== undefined &&
    Object.hasOwn(project.enabled.services, key) &&
    proxyKindOf(project.enabled.services[key]!) === undefined;
  reportHiddenProtections(read, warn);
  reportAddressMatches(read, warn);
  const routes = reachable(read).map((route) => ({
    ...route,
    closed: route.closed ?? untranslatableText(route),
  }));
  return routes.flatMap((route): readonly HandedRoute[] => {
    const { at, host, closed, service } = route;
    if (!isHostName(host)) {
      warn(
        'not-served',
        at,
        `is not served, since it ${host === '' ? 'names no host' : `has the host ${host}`}: set ${EXTENSION}.host`,
      );
      return [];
    }
    const answers = runs(service) || route.redirect !== undefined;
    const why = closed ?? (answers ? undefined : 'no service of this project answers it');
    if (why !== undefined)
      warn('not-served', at, `leads to ${routeUrl(route)}, which is not served: ${why}`);
    if (runs(service)) return [{ ...route, service }];
    const neighbours = routes.filter(
      (other) => runs(other.service) && (answers || covers(other, route)),
    );
    const owner = neighbours.find((other) => covers(other, route)) ?? neighbours[0];
    return owner === undefined
      ? []
      : [{ ...route, closed: why, service: owner.service!, port: owner.port }];
  });
}

const proxyKeyOf = ({ labels, deploy, environment = {} }: ComposeService): KeyPath | undefined => {
  const variable = ['VIRTUAL_HOST', 'VIRTUAL_HOST_MULTIPORTS'].find((name) => environment[name]);
  if (variable !== undefined) return ['environment', variable];
  return Object.keys({ ...labels, ...deploy?.labels }).some(isProxyLabel) ? ['labels'] : undefined;
};

export function handOver(input: TranslationInput, reporter: Reporter): Handover {
  const { project } = input;
  const isReplaced = replacesProxy(project.model);
  const warn: Reporter['warn'] = isReplaced ? reporter.warn : () => undefined;
  const read = readRoutes(input, warn);
  const routes = settle(input, read, warn);
  const guarded = read.filter(isGuarded);
  if (isReplaced && read.length === 0)
    reporter.warn(
      'not-served',
      [EXTENSION, 'replace_proxy'],
      `finds no route of Traefik, nginx-proxy or caddy-docker-proxy: set ${EXTENSION}.host on the services that visitors open`,
    );
  if (isReplaced && read.length > 0 && replacedProxies(project).length === 0)
    reporter.warn(
      'proxy-unseen',
      [EXTENSION, 'replace_proxy'],
      "cannot see the proxy's own configuration, since the project has no proxy: if that protects a route, set x-skein.password or x-skein.allow",
    );
  if (isReplaced) return { routes, guarded };
  const shown = routes.map((route) => `${routeText(route)} → ${route.service}`).join('; ');
  const result =
    shown === ''
      ? `, and set ${EXTENSION}.host on the services that visitors open`
      : `. It then serves ${shown}`;
  const advice = `To let Skein's ingress do the proxy's job, add ${REPLACE_LINE} at the top level of the file${result}`;
  const proxies = replacedProxies(project);
  for (const key of proxies)
    reporter.error(
      ['services', key],
      `finds its routes through Docker, which a cluster does not have. ${advice}`,
    );
  const [first] = Object.entries(project.model.services).flatMap(([key, service]) => {
    const at = proxyKeyOf(service);
    return at === undefined || proxies.length > 0 ? [] : [['services', key, ...at]];
  });
  if (first !== undefined)
    reporter.warn(
      'no-effect',
      first,
      `is for a proxy that reads it from Docker, and has no effect. ${advice}`,
    );
  return { routes: [], guarded };
}
