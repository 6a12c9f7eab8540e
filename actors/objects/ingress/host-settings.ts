// Applies the settings of a host, such as the redirect to HTTPS, to the routes of all Ingresses that serve it. Pure.
//
// A setting reaches the routes of another namespace only if its own namespace claimed the host earlier.

import type { Claims } from './claims.ts';
import type { HostOwners } from './host-owners.ts';
import { ACME_PATH, ownerKey, ownerName, wildcardOf } from './http-routes.ts';
import type { HttpRoute, RouteOwner, RouteProblem } from './http-routes.ts';
import type { ClientCertificates, RouteSettings } from './route-settings.ts';

/** The settings of one Ingress that apply to whole hosts. */
export interface HostSettings {
  readonly owner: RouteOwner;
  /** The hosts of the Ingress's rules. */
  readonly hosts: readonly string[];
  readonly tlsHosts: readonly string[];
  /** The settings of a canary are ignored. */
  readonly isCanary: boolean;
  readonly home: RouteSettings['home'];
  readonly clientCertificates: ClientCertificates | undefined;
  /** Unsupported annotations that restrict access to the whole host. */
  readonly guards: readonly string[];
}

interface Setting {
  readonly from: HostSettings;
  /** The setting applies to the namespaces that claimed the host later, which have a higher ticket. */
  readonly ticket: number;
}

type SettingName = 'tls' | 'home' | 'guard' | 'clients';

export interface AppliedHostSettings {
  /**
   * Applies the host's settings to a route. Reports a problem if another Ingress's access restriction closes the route.
   */
  readonly complete: (route: HttpRoute) => HttpRoute;
  readonly tlsHosts: readonly string[];
}

/** `all` must be sorted oldest Ingress first. */
export function applyHostSettings(
  all: readonly HostSettings[],
  claims: Claims,
  owners: HostOwners,
  problems: RouteProblem[],
): AppliedHostSettings {
  const earliest = new Map<string, Setting>();
  const ofNamespaces = new Map<string, HostSettings>();
  const tlsHosts = new Set<string>();
  const add = (from: HostSettings, name: SettingName, host: string): void => {
    if (host === '') return;
    const { namespace } = from.owner;
    const key = `${name} ${host}`;
    const hostPort = { port: 80, host };
    const claim = claims.declare(namespace, `${ownerKey(from.owner)} ${key}`);
    if (claim.isInherited) claim.take();
    const ticket = claim.isInherited ? -Infinity : owners.ticketOf(namespace, hostPort);
    if (ticket < (earliest.get(key)?.ticket ?? Infinity)) earliest.set(key, { from, ticket });
    if (!ofNamespaces.has(`${namespace} ${key}`)) ofNamespaces.set(`${namespace} ${key}`, from);
    const mayRedirect = claim.isInherited || owners.rivalOf(namespace, hostPort) === undefined;
    if (name === 'tls' && mayRedirect) tlsHosts.add(host);
  };
  for (const one of all.filter(({ isCanary }) => !isCanary)) {
    for (const host of one.tlsHosts) add(one, 'tls', host);
    for (const host of one.home === undefined ? [] : one.hosts) add(one, 'home', host);
    for (const host of one.clientCertificates ? one.hosts : []) add(one, 'clients', host);
    for (const host of one.guards.length === 0 ? [] : one.hosts) add(one, 'guard', host);
  }
  const find = (route: HttpRoute, name: SettingName, host: string): HostSettings | undefined => {
    const key = `${name} ${host}`;
    const { namespace } = route.owner;
    const first = earliest.get(key);
    if (first === undefined) return undefined;
    const reaches = first.ticket < owners.ticketOf(namespace, route);
    return reaches ? first.from : ofNamespaces.get(`${namespace} ${key}`);
  };
  const wider = new Set([...tlsHosts].flatMap((host) => [wildcardOf(host), '']));
  const tlsOf = (route: HttpRoute): RouteSettings => {
    const { host, path, settings } = route;
    if (settings.isTlsOnly !== undefined || path.path.startsWith(ACME_PATH)) return {};
    if (find(route, 'tls', host) ?? find(route, 'tls', wildcardOf(host)))
      return { isTlsOnly: true };
    return wider.has(host) ? { isTlsByHost: true } : {};
  };
  /** A host has one TLS handshake for all its paths, so only its owner can ask clients for certificates. */
  const clientsOf = (route: HttpRoute): RouteSettings => {
    const { host, owner, path } = route;
    const from = find(route, 'clients', host);
    if (from?.clientCertificates === undefined || path.path.startsWith(ACME_PATH)) return {};
    const { clientCertificates } = from;
    if (owners.ownerOf(route) === from.owner.namespace) return { clientCertificates };
    const message = `${host} answers 503: only the namespace that owns the host can use auth-tls-secret`;
    problems.push({ owner, reason: 'Closed', message });
    return { answer: 503 };
  };
  const complete = (route: HttpRoute): HttpRoute => {
    const { host, owner, settings } = route;
    const home = settings.home ?? find(route, 'home', host)?.home;
    const guard = settings.answer === undefined ? find(route, 'guard', host) : undefined;
    if (guard !== undefined) {
      const message = `${host} answers 503: ${ownerName(guard.owner)} restricts the whole host in a way that cannot be enforced: ${guard.guards.join(', ')}`;
      problems.push({ owner, reason: 'Closed', message });
    }
    const added = { ...(home !== undefined && { home }), ...(guard && { answer: 503 }) };
    return { ...route, settings: { ...settings, ...tlsOf(route), ...clientsOf(route), ...added } };
  };
  return { complete, tlsHosts: [...tlsHosts] };
}
