// Applies the settings of a host, such as the redirect to HTTPS, to the routes of all Ingresses that serve it. Pure.

import type { HttpRoute, RouteProblem } from './http-routes.ts';
import type { RouteSettings } from './route-settings.ts';

/** Solvers such as cert-manager's answer here over plain HTTP, in an Ingress of their own. */
const ACME_PATH = '/.well-known/acme-challenge/';

/** What one Ingress says about whole hosts. */
export interface HostSettings {
  /** NAMESPACE/NAME. */
  readonly ingress: string;
  /** The hosts of its rules. */
  readonly hosts: readonly string[];
  readonly tlsHosts: readonly string[];
  readonly home: string | undefined;
  /** Unsupported annotations that restrict access to the whole host. */
  readonly guards: readonly string[];
}

/** Whether one of these names, of which some have a star for their first label, is for the host. */
export const isAmong = (names: readonly string[], host: string): boolean =>
  names.includes(host) || names.includes(host.replace(/^[^.]+/, '*'));

/** `all` has the oldest Ingress first. The function that is returned adds to `problems`. */
export function withHostSettings(
  all: readonly HostSettings[],
  problems: RouteProblem[],
): (route: HttpRoute) => HttpRoute {
  const tlsHosts = [...new Set(all.flatMap((one) => one.tlsHosts))];
  const homes = all.filter(({ home }) => home !== undefined);
  const guarded = all.filter(({ guards }) => guards.length > 0);
  const tlsOf = ({ host, path, settings }: HttpRoute): RouteSettings => {
    if (settings.isTlsOnly !== undefined || path.path.startsWith(ACME_PATH)) return {};
    if (isAmong(tlsHosts, host)) return { isTlsOnly: true };
    const tlsOnlyHosts = tlsHosts.filter((name) => host === '' || isAmong([host], name));
    return tlsOnlyHosts.length === 0 ? {} : { tlsOnlyHosts };
  };
  return (route) => {
    const { host, owner, settings } = route;
    const isOfHost = ({ hosts }: HostSettings): boolean => host !== '' && hosts.includes(host);
    const home = settings.home ?? homes.find(isOfHost)?.home;
    const guard = settings.answer === undefined ? guarded.find(isOfHost) : undefined;
    if (guard !== undefined) {
      const message = `${host} answers 503: Ingress ${guard.ingress} restricts the whole host with ${guard.guards.join(', ')}, which is not supported`;
      problems.push({ owner, reason: 'Closed', message });
    }
    const added = { ...(home !== undefined && { home }), ...(guard && { answer: 503 }) };
    return { ...route, settings: { ...settings, ...tlsOf(route), ...added } };
  };
}
