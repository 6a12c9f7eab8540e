// Reads the routes and certificates of Ingresses, with the Services and Secrets that they name. Pure.

import type { HTTPIngressPath, IngressBackend } from 'kubernetes-types/networking/v1.d.ts';
import type { Stored } from '../../kinds/kinds.ts';
import { servedClassOf } from './ingress-classes.ts';
import type { ObjectView } from '../objects.ts';
import { pemOf } from './certificates.ts';
import type { Certificate } from './certificates.ts';
import { withHostSettings } from './host-settings.ts';
import type { HostSettings } from './host-settings.ts';
import { HOST_GUARDS } from './unsupported-guards.ts';
import { readAnnotations } from './nginx-annotations.ts';
import type { AnnotatedSettings } from './nginx-annotations.ts';
import type { PathChange, RouteSettings } from './route-settings.ts';
import { USUAL_DOORS } from './http-routes.ts';
import type { HttpBackend, HttpRoute, PathMatch, RouteOwner, RouteProblem } from './http-routes.ts';

type View = Pick<ObjectView, 'get' | 'list'>;

/** What all Ingresses want that this cluster serves, the oldest first. */
export interface IngressTable {
  readonly routes: readonly HttpRoute[];
  readonly fallback: HttpRoute | undefined;
  readonly certificates: readonly Certificate[];
  readonly problems: readonly RouteProblem[];
}

export function readIngresses(view: View): IngressTable {
  const ingresses = view
    .list('Ingress')
    .filter((ingress) => servedClassOf(ingress, view) !== undefined)
    .sort(byAge);
  const problems: RouteProblem[] = [];
  const read = ingresses.map((ingress) => readIngress(ingress, view, problems));
  const completed = withHostSettings(
    read.flatMap(({ shared }) => shared ?? []),
    problems,
  );
  const fallbacks = read.flatMap(({ fallback }) => fallback ?? []);
  return {
    routes: read.flatMap(({ routes }) =>
      routes.map(completed).flatMap((route) => USUAL_DOORS.map(({ port }) => ({ ...route, port }))),
    ),
    fallback: fallbacks[0] && completed(fallbacks[0]),
    certificates: read.flatMap(({ certificates }) => certificates),
    problems: [...problems, ...fallbacks.slice(1).map(secondFallback)],
  };
}

const byAge = (a: Stored<'Ingress'>, b: Stored<'Ingress'>): number =>
  ageOf(a) < ageOf(b) ? -1 : 1;
const ageOf = ({ metadata }: Stored<'Ingress'>): string =>
  `${metadata?.creationTimestamp ?? ''} ${metadata?.namespace}/${metadata?.name}`;

const secondFallback = ({ owner }: HttpRoute): RouteProblem => ({
  owner,
  reason: 'DefaultTaken',
  message: 'an older Ingress has the default backend of all hosts',
});

interface ReadIngress {
  readonly routes: readonly HttpRoute[];
  /** An Ingress without rules answers for all that no other does. */
  readonly fallback?: HttpRoute;
  readonly shared?: HostSettings;
  readonly certificates: readonly Certificate[];
}

function readIngress(
  ingress: Stored<'Ingress'>,
  view: View,
  problems: RouteProblem[],
): ReadIngress {
  const { namespace = '', name = '', annotations } = ingress.metadata ?? {};
  const { rules = [], tls = [], defaultBackend } = ingress.spec ?? {};
  const owner: RouteOwner = { kind: 'Ingress', namespace, name };
  const report = (reason: string, message: string): void =>
    void problems.push({ owner, reason, message });
  const annotated = readAnnotations(annotations);
  reportAnnotations(annotated, report);
  const certificates = certificatesOf(ingress, view, report);
  if (annotated.isCanary) {
    report(
      'CanaryNotServed',
      'canaries are not supported, so this Ingress gets no requests: use an HTTPRoute with weights',
    );
    return { routes: [], certificates };
  }
  const hosts = [...new Set(rules.map(({ host = '' }) => host))];
  const shared: HostSettings = {
    ingress: `${namespace}/${name}`,
    hosts,
    // Also while the Secret is missing: that is no reason to serve the host in clear text.
    tlsHosts: tls
      .flatMap(({ hosts: named = [] }) => (named.length > 0 ? named : hosts))
      .filter((host) => host !== ''),
    home: annotated.settings.home,
    guards: annotated.missingGuards.filter((guard) => HOST_GUARDS.includes(guard)),
  };
  // A certificate without hosts is the default one, and secures only the routes of its own Ingress.
  const hasDefaultCertificate = certificates.some((one) => one.hosts.includes(''));
  const route = (host: string, path: PathMatch, backend: IngressBackend): HttpRoute => {
    const found = backendOf(backend, namespace, view);
    if ('problem' in found) report('BackendMissing', found.problem);
    const settings = settingsOf(annotated, path, hasDefaultCertificate && host === '');
    return { owner, port: 80, host, path, backends: 'problem' in found ? [] : [found], settings };
  };
  const routes = rules.flatMap(({ host = '', http }) =>
    (http?.paths ?? []).flatMap((given) => {
      const path = pathOf(given, annotated.hasPatterns);
      if (isUsable(path)) return [route(host, path, given.backend)];
      report(
        'PathNotUnderstood',
        `no request has the path ${JSON.stringify(given.path?.slice(0, 100))}`,
      );
      return [];
    }),
  );
  if (defaultBackend === undefined) return { routes, certificates, shared };
  const rest = route('', { type: 'prefix', path: '/' }, defaultBackend);
  if (rules.length === 0) return { routes, certificates, shared, fallback: rest };
  // Beside rules, it answers for what their hosts have no path for.
  const isWhole = (host: string): boolean =>
    routes.some((one) => one.host === host && one.path.type === 'prefix' && one.path.path === '/');
  const more = hosts.filter((host) => !isWhole(host)).map((host) => ({ ...rest, host }));
  return { routes: [...routes, ...more], certificates, shared };
}

function reportAnnotations(
  { idle, missingGuards }: AnnotatedSettings,
  report: (reason: string, message: string) => void,
): void {
  if (idle.length > 0) report('WithoutEffect', `annotations: ${idle.join('; ')}`);
  if (missingGuards.length === 0) return;
  report('Closed', `nobody gets in: there is no ${missingGuards.join(', ')} here to guard it`);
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

/** `ImplementationSpecific` is like `Prefix`, and `/*` at the end, which some clouds want, means the same. */
function pathOf({ path = '', pathType }: HTTPIngressPath, isPattern: boolean): PathMatch {
  if (pathType === 'Exact') return { type: 'exact', path };
  if (isPattern) return { type: 'regex', path: path || '/' };
  const start = pathType === 'Prefix' ? path : path.replace(/\/\*$/, '/');
  return { type: 'prefix', path: start.replace(/\/+$/, '') || '/' };
}

/** The proxy reads its files in pieces of 16 kB, and would take the rest of a longer path for another one. */
const PATH_LIMIT = 4_000;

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
    return { problem: `a backend of kind ${resource?.kind} is not served: name a Service` };
  }
  const found = view.get('Service', namespace, service.name);
  if (found === undefined) return { problem: `there is no Service ${service.name}` };
  if (found.spec?.type === 'ExternalName') {
    return { problem: `Service ${service.name} is a name outside the cluster: it needs pods` };
  }
  const { name = '', number } = service.port ?? {};
  const port = found.spec?.ports?.find((one) =>
    name === '' ? one.port === number : one.name === name,
  );
  return port === undefined
    ? { problem: `Service ${service.name} has no port ${name === '' ? number : name}` }
    : { namespace, service: service.name, port: port.port, weight: 1 };
}

const TLS_PORT = 443;

/** An entry without hosts is for those of the rules. */
function certificatesOf(
  { metadata, spec }: Stored<'Ingress'>,
  view: View,
  report: (reason: string, message: string) => void,
): readonly Certificate[] {
  const namespace = metadata?.namespace ?? '';
  const ruled = new Set((spec?.rules ?? []).map(({ host = '' }) => host));
  return (spec?.tls ?? []).flatMap(({ hosts: named = [], secretName = '' }) => {
    if (secretName === '') return [];
    // The empty one stands for all that no other certificate is for.
    const unnamed = ruled.size === 0 ? [''] : [...ruled];
    const hosts = named.length === 0 ? unnamed : named;
    const secret = view.get('Secret', namespace, secretName);
    const found = secret === undefined ? { problem: 'does not exist' } : pemOf(secret);
    if ('pem' in found) {
      return [{ secret: `${namespace}/${secretName}`, port: TLS_PORT, hosts, pem: found.pem }];
    }
    report('CertificateMissing', `Secret ${secretName} ${found.problem}`);
    return [];
  });
}
