// Reads the routes and certificates of Ingresses, with the Services and Secrets that they name. Pure.

import type { HTTPIngressPath, IngressBackend } from 'kubernetes-types/networking/v1.d.ts';
import type { Stored } from '../../kinds/kinds.ts';
import type { ObjectView } from '../objects.ts';
import { certificateEntries, SECTION_ENTRIES, textEntries } from './budget.ts';
import type { Expense } from './budget.ts';
import { pemOf } from './certificates.ts';
import { refuseReserved } from './host-owners.ts';
import type { HostSettings } from './host-settings.ts';
import { PATH_LIMIT, TLS_PORT, DEFAULT_LISTEN_PORTS, withoutEndSlashes } from './http-routes.ts';
import type {
  Certificate,
  HttpBackend,
  HttpRoute,
  PathMatch,
  RouteOwner,
  RouteProblem,
} from './http-routes.ts';
import { readAnnotations } from './nginx-annotations.ts';
import type { AnnotatedSettings } from './nginx-annotations.ts';
import type { Reservations } from './reservations.ts';
import type { PathChange, RouteSettings } from './route-settings.ts';
import { HOST_GUARDS } from './unsupported-restrictions.ts';

type View = Pick<ObjectView, 'get' | 'list'>;

/**
 * The routes, certificates and settings that one Ingress requests, before conflicts with other objects are resolved.
 */
export interface ReadIngress extends Expense, HostSettings {
  /** The Ingress's routes, listed for port 80 only. */
  readonly routes: readonly HttpRoute[];
  /** The default backend of an Ingress without rules, which gets the requests that no other Ingress matches. */
  readonly fallback: HttpRoute | undefined;
  readonly certificates: readonly Certificate[];
  readonly problems: readonly RouteProblem[];
}

/** Hosts that are reserved for other namespaces are left out. */
export function readIngress(
  ingress: Stored<'Ingress'>,
  view: View,
  reservations: Reservations,
): ReadIngress {
  const { namespace = '', name = '', annotations } = ingress.metadata ?? {};
  const { rules: allRules = [], tls = [], defaultBackend } = ingress.spec ?? {};
  const owner: RouteOwner = { kind: 'Ingress', namespace, name };
  const problems: RouteProblem[] = [];
  const report: Report = (reason, message) => void problems.push({ owner, reason, message });
  const isAllowed = (host: string): boolean => {
    const refusal = refuseReserved(reservations, [namespace], host);
    if (refusal !== undefined) report(refusal.reason, refusal.message);
    return refusal === undefined;
  };
  const annotated = readAnnotations(annotations);
  reportAnnotations(annotated, report);
  const rules = allRules.filter(({ host = '' }) => isAllowed(host));
  const hosts = [...new Set(rules.map(({ host = '' }) => host))];
  // A TLS entry without hosts applies to the hosts of the rules. The empty host stands for all hosts without another
  // certificate.
  const unnamed = allRules.length === 0 ? [''] : hosts;
  const secured = tls.map(({ hosts: named = [], secretName = '' }) => ({
    secretName,
    hosts: named.length === 0 ? unnamed : named.filter(isAllowed),
  }));
  const certificates = certificatesOf(owner, secured, view, report);
  // Hosts count as TLS hosts even while their Secret is missing, so that they are not served in clear text.
  const tlsHosts = [...new Set(secured.map((one) => one.hosts))].flat().filter(Boolean);
  // A certificate without hosts is the default one, and secures only the routes of its own Ingress.
  const hasDefaultCertificate = certificates.some((one) => one.hosts.includes(''));
  const route = (host: string, path: PathMatch, backend: IngressBackend): HttpRoute => {
    const found = backendOf(backend, namespace, view);
    if ('problem' in found) report('BackendMissing', found.problem);
    const settings = settingsOf(annotated, path, hasDefaultCertificate && host === '');
    return { owner, port: 80, host, path, backends: 'problem' in found ? [] : [found], settings };
  };
  const { isCanary } = annotated;
  const paths = (isCanary ? [] : rules).flatMap(({ host = '', http }) =>
    (http?.paths ?? []).flatMap((given) => {
      const path = pathOf(given, annotated.hasPatterns);
      if (isUsable(path)) return [route(host, path, given.backend)];
      const shown = JSON.stringify(given.path?.slice(0, 100));
      report('PathNotUnderstood', `the path ${shown} is not served: ${PATH_RULE}`);
      return [];
    }),
  );
  const rest = isCanary ? undefined : defaultBackend && route('', WHOLE, defaultBackend);
  // In an Ingress with rules, the default backend gets the requests to their hosts that match no path.
  const whole = new Set(
    paths.filter(({ path }) => path.type === 'prefix' && path.path === '/').map(({ host }) => host),
  );
  const more = hosts.flatMap((host) => (rest && !whole.has(host) ? { ...rest, host } : []));
  const routes = [...paths, ...more];
  const fallback = allRules.length === 0 ? rest : undefined;
  return {
    owner,
    routes,
    fallback,
    certificates,
    problems,
    hosts: isCanary ? [] : hosts,
    tlsHosts,
    isCanary,
    home: annotated.settings.home,
    guards: annotated.missingGuards.filter((guard) => HOST_GUARDS.includes(guard)),
    entries:
      routeEntries(fallback === undefined ? routes : [fallback], annotated) +
      hosts.length +
      2 * tlsHosts.length +
      certificates.reduce((sum, { pem }) => sum + certificateEntries(pem), 0),
  };
}

type Report = (reason: string, message: string) => void;

const WHOLE: PathMatch = { type: 'prefix', path: '/' };

function routeEntries(routes: readonly HttpRoute[], annotated: AnnotatedSettings): number {
  const perRoute =
    DEFAULT_LISTEN_PORTS.length + textEntries([annotated.settings, annotated.rewriteTarget]);
  const sections = new Set(
    routes.map(({ backends: [first], path, settings: { rewrite } }) =>
      [first?.service, first?.port, rewrite?.type === 'pattern' && path.path].join(),
    ),
  );
  return routes.reduce(
    (sum, { path }) => sum + perRoute + DEFAULT_LISTEN_PORTS.length * textEntries(path.path),
    sections.size * SECTION_ENTRIES,
  );
}

function reportAnnotations(
  { idle, missingGuards, isCanary }: AnnotatedSettings,
  report: Report,
): void {
  if (isCanary) {
    report(
      'CanaryNotServed',
      'canaries are not supported, so this Ingress gets no requests: use an HTTPRoute with weights',
    );
  }
  if (idle.length > 0) report('WithoutEffect', `annotations: ${idle.join('; ')}`);
  if (missingGuards.length === 0) return;
  report(
    'Closed',
    `all requests are denied, because this access restriction cannot be enforced: ${missingGuards.join(', ')}`,
  );
}

function settingsOf(
  { settings, rewriteTarget: to }: AnnotatedSettings,
  { type, path }: PathMatch,
  isSecured: boolean,
): RouteSettings {
  const rewritten = (target: string): PathChange =>
    type === 'regex'
      ? { type: 'pattern', pattern: path, to: target }
      : { type: 'whole', to: target };
  return {
    ...(isSecured && { isTlsOnly: true }),
    ...settings,
    ...(to !== undefined && { rewrite: rewritten(to) }),
  };
}

/**
 * `ImplementationSpecific` is treated as `Prefix`. A trailing `/*`, which some cloud controllers require, also means a
 * prefix.
 */
function pathOf({ path = '', pathType }: HTTPIngressPath, isPattern: boolean): PathMatch {
  if (pathType === 'Exact') return { type: 'exact', path };
  if (isPattern) return { type: 'regex', path: path || '/' };
  const start = pathType === 'Prefix' ? path : path.replace(/\/\*$/, '/');
  return { type: 'prefix', path: withoutEndSlashes(start) || '/' };
}

const PATH_RULE = `it has spaces or control characters, more than ${PATH_LIMIT} characters, or is not a valid regular expression`;

/** Spaces and line breaks are never in a path, and would end a word or a line in the proxy's configuration. */
function isUsable({ type, path }: PathMatch): boolean {
  if (path.length > PATH_LIMIT || /[\s\p{Cc}]/u.test(path)) return false;
  if (type !== 'regex') return true;
  try {
    return new RegExp(path) instanceof RegExp;
  } catch {
    return false;
  }
}

function backendOf(
  { service, resource }: IngressBackend,
  namespace: string,
  view: View,
): HttpBackend | { readonly problem: string } {
  if (service === undefined) {
    return { problem: `a backend of kind ${resource?.kind} is not supported: name a Service` };
  }
  const found = view.get('Service', namespace, service.name);
  if (found === undefined) return { problem: `there is no Service ${service.name}` };
  if (found.spec?.type === 'ExternalName') {
    return { problem: `Service ${service.name} is of type ExternalName: a backend needs pods` };
  }
  const { name = '', number } = service.port ?? {};
  const port = found.spec?.ports?.find((one) =>
    name === '' ? one.port === number : one.name === name,
  );
  return port === undefined
    ? { problem: `Service ${service.name} has no port ${name === '' ? number : name}` }
    : { namespace, service: service.name, port: port.port, weight: 1 };
}

function certificatesOf(
  owner: RouteOwner,
  entries: readonly { readonly secretName: string; readonly hosts: readonly string[] }[],
  view: View,
  report: Report,
): readonly Certificate[] {
  const { namespace } = owner;
  // TLS entries without hosts share one host list, and only the first usable certificate for that list would be served.
  const covered = new Set<readonly string[]>();
  return entries.flatMap(({ hosts, secretName }) => {
    if (secretName === '') return [];
    const secret = view.get('Secret', namespace, secretName);
    const found = secret === undefined ? { problem: 'does not exist' } : pemOf(secret);
    if ('problem' in found) report('CertificateMissing', `Secret ${secretName} ${found.problem}`);
    if ('problem' in found || covered.has(hosts)) return [];
    covered.add(hosts);
    return { owner, secret: `${namespace}/${secretName}`, port: TLS_PORT, hosts, pem: found.pem };
  });
}
