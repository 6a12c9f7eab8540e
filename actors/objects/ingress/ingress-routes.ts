// Reads the routes and certificates of Ingresses, with the Services and Secrets that they name. Pure.

import type { HTTPIngressPath, IngressBackend } from 'kubernetes-types/networking/v1.d.ts';
import type { Stored } from '../../kinds/kinds.ts';
import type { ObjectView } from '../objects.ts';
import {
  certificateEntries,
  EXTERNAL_HOST_ENTRIES,
  SECTION_ENTRIES,
  textEntries,
  type Expense,
} from './budget.ts';
import { pemOf } from './certificates.ts';
import { refuseReserved } from './host-owners.ts';
import type { HostSettings } from './host-settings.ts';
import {
  ACME_PATH,
  decodeNonAscii,
  PATH_LIMIT,
  TLS_PORT,
  DEFAULT_LISTEN_PORTS,
  withoutEndSlashes,
  type Certificate,
  type HttpBackend,
  type HttpRoute,
  type PathMatch,
  type RouteOwner,
  type RouteProblem,
} from './http-routes.ts';
import type { AnnotatedSettings } from './nginx/annotations.ts';
import { CANARY_ROUTES_LIMIT } from './nginx/canaries.ts';
import { passwordEntries } from './nginx/passwords.ts';
import type { SharedHosts } from './nginx/shared-hosts.ts';
import { HOST_GUARDS } from './nginx/unsupported-restrictions.ts';
import { definedOnly } from './nginx/value-reader.ts';
import { ROUTE_VARIABLES } from './nginx/variables.ts';
import { previousSecrets } from '../../kinds/networking/previous-certificates.ts';
import type { Reservations } from './reservations.ts';
import type { RouteSettings } from './route-settings.ts';
import { serviceBackend } from './service-backends.ts';

type View = Pick<ObjectView, 'get' | 'list'>;

/**
 * The routes, certificates and settings that one Ingress requests, before conflicts with other objects are resolved.
 */
export interface ReadIngress extends Expense, HostSettings {
  readonly annotated: AnnotatedSettings;
  /** The Ingress's routes, listed for port 80 only. A canary's routes are not served by themselves. */
  readonly routes: readonly HttpRoute[];
  /** The default backend of an Ingress without rules, which gets the requests that no other Ingress matches. */
  readonly fallback: HttpRoute | undefined;
  readonly certificates: readonly Certificate[];
  readonly problems: readonly RouteProblem[];
}

export interface IngressInputs {
  readonly view: View;
  readonly reservations: Reservations;
  readonly sharedHosts: SharedHosts;
}

type Report = (reason: string, message: string) => void;

interface Reading extends IngressInputs {
  readonly ingress: Stored<'Ingress'>;
  readonly annotated: AnnotatedSettings;
  readonly owner: RouteOwner;
  readonly report: Report;
}

const WHOLE: PathMatch = { type: 'prefix', path: '/' };
/** Aliases multiply the rules of other Ingresses. Beyond this many paths, an Ingress is served without aliases. */
const ALIASED_PATHS_LIMIT = 5_000;

/** Hosts that are reserved for other namespaces are left out. */
export function readIngress(
  ingress: Stored<'Ingress'>,
  annotated: AnnotatedSettings,
  inputs: IngressInputs,
): ReadIngress {
  const { namespace, name } = ingress.metadata;
  const { rules: written = [], tls = [], defaultBackend } = ingress.spec ?? {};
  const owner: RouteOwner = { kind: 'Ingress', namespace, name };
  const problems: RouteProblem[] = [];
  const report: Report = (reason, message) => void problems.push({ owner, reason, message });
  const reading: Reading = { ...inputs, ingress, annotated, owner, report };
  const isAllowed = (host: string): boolean => {
    const refusal = refuseReserved(inputs.reservations, [namespace], host);
    if (refusal !== undefined) report(refusal.reason, refusal.message);
    return refusal === undefined;
  };
  reportAnnotations(annotated, report);
  const isCanary = annotated.canary !== undefined;
  const rules = rulesOf(reading).filter(({ host }) => isAllowed(host));
  const redirects = wwwRedirects(reading).filter(({ host }) => isAllowed(host));
  const ruleHosts = [...new Set(rules.map(({ host }) => host))];
  const hosts = [...ruleHosts, ...redirects.map(({ host }) => host)];
  const withOtherNames = (host: string): readonly string[] => {
    const { aliases, www } = inputs.sharedHosts(namespace, host);
    return [host, ...aliases, ...(www === undefined ? [] : [www.host])];
  };
  // A TLS entry without hosts applies to the hosts of the rules. The empty host stands for all hosts without another
  // certificate.
  const unnamed = written.length === 0 ? [''] : hosts;
  const secured = tls.map(({ hosts: named = [], secretName = '' }) => ({
    secretName,
    previous: previousSecrets(ingress, secretName),
    hosts:
      named.length === 0 ? unnamed : [...new Set(named.flatMap(withOtherNames))].filter(isAllowed),
  }));
  const certificates = certificatesOf(owner, secured, inputs.view, report);
  // Hosts count as TLS hosts even while their Secret is missing, so that they are not served in clear text.
  const tlsHosts = [...new Set(secured.map((one) => one.hosts))].flat().filter(Boolean);
  // A certificate without hosts is the default one, and secures only the routes of its own Ingress.
  const route = routeMaker(
    reading,
    certificates.some((one) => one.hosts.includes('')),
  );
  const paths = rules.flatMap(({ host, hasPatterns, paths: all }) =>
    all.flatMap((given) => {
      const path = pathOf(given, hasPatterns, annotated.hasPatterns === true);
      if (isUsable(path)) return [route(host, path, given.backend)];
      const shown = JSON.stringify(given.path?.slice(0, 100));
      report('PathNotUnderstood', `the path ${shown} is not served: ${PATH_RULE}`);
      return [];
    }),
  );
  // In an Ingress with rules, the default backend gets the requests to their hosts that match no path.
  const whole = new Set(
    paths.filter(({ path }) => path.type !== 'exact' && path.path === '/').map(({ host }) => host),
  );
  const unmatched = written.length === 0 ? [''] : ruleHosts.filter((host) => !whole.has(host));
  const rest = defaultBackend ? unmatched.map((host) => route(host, WHOLE, defaultBackend)) : [];
  const all = [...paths, ...rest, ...redirects];
  const isFallback = written.length === 0 && !isCanary;
  return {
    owner,
    annotated,
    routes: isFallback ? [] : all,
    fallback: isFallback ? rest[0] : undefined,
    certificates,
    problems,
    hosts: isCanary ? [] : hosts,
    tlsHosts,
    isCanary,
    home: annotated.settings.home,
    clientCertificates: annotated.clientCertificates,
    guards: annotated.missingGuards.filter((guard) => HOST_GUARDS.test(guard)),
    entries:
      routeEntries(all, annotated) +
      hosts.length +
      2 * tlsHosts.length +
      certificates.reduce((sum, { pem }) => sum + certificateEntries(pem), 0),
  };
}

interface HostRule {
  readonly host: string;
  readonly hasPatterns: boolean;
  readonly paths: readonly HTTPIngressPath[];
}

/** The rules of the Ingress, each repeated for the aliases of its host. */
function rulesOf({ ingress, owner, sharedHosts, report }: Reading): readonly HostRule[] {
  const rules = (ingress.spec?.rules ?? []).map(({ host = '', http }) => ({
    ...sharedHosts(owner.namespace, host),
    host,
    paths: http?.paths ?? [],
  }));
  const added = rules.reduce((sum, one) => sum + one.aliases.length * (one.paths.length || 1), 0);
  if (added <= ALIASED_PATHS_LIMIT) {
    return rules.flatMap((rule) => [rule, ...rule.aliases.map((host) => ({ ...rule, host }))]);
  }
  report('WithoutEffect', `server-alias would add more than ${ALIASED_PATHS_LIMIT} paths`);
  return rules;
}

function wwwRedirects({ ingress, annotated, owner, sharedHosts }: Reading): readonly HttpRoute[] {
  if (annotated.redirectsWww !== true) return [];
  return [...new Set(ingress.spec?.rules?.map(({ host = '' }) => host))].flatMap((host) => {
    const { www } = sharedHosts(owner.namespace, host);
    if (www?.ingress !== ingress) return [];
    const redirect = { host, status: annotated.settings.tlsRedirectStatus ?? 308 };
    const settings = { redirect, isTlsOnly: false };
    return { owner, port: 80, host: www.host, path: WHOLE, backends: [], settings };
  });
}

function routeMaker(
  { view, owner, annotated, report }: Reading,
  hasDefaultCertificate: boolean,
): (host: string, path: PathMatch, backend: IngressBackend) => HttpRoute {
  const backendOf = ({ service, resource }: IngressBackend): HttpBackend | undefined => {
    const found =
      service === undefined
        ? { problem: `a backend of kind ${resource?.kind} is not supported: name a Service` }
        : serviceBackend(view, owner.namespace, service.name, service.port ?? {});
    if ('problem' in found) report('BackendMissing', found.problem);
    return 'problem' in found ? undefined : found;
  };
  const { defaultService: name, clientCertificates } = annotated;
  const number = name && view.get('Service', owner.namespace, name)?.spec?.ports?.[0]?.port;
  const whenEmpty = name && backendOf({ service: { name, port: { number: number || 80 } } });
  return (host, path, given) => {
    const backend = backendOf(given);
    const isClosed = host === '' && clientCertificates !== undefined;
    if (isClosed)
      report('Closed', 'a rule without a host answers 503: auth-tls-secret needs a host');
    const settings = {
      ...(hasDefaultCertificate && host === '' && { isTlsOnly: true }),
      ...settingsOf(annotated, owner, path, given),
      ...(isClosed && { answer: 503 }),
    };
    const backends = backend === undefined ? [] : [backend];
    return { owner, port: 80, host, path, backends, settings, ...(whenEmpty && { whenEmpty }) };
  };
}

/** The settings of the Ingress, completed with what depends on the path. */
function settingsOf(
  { settings, variables, rewriteTarget }: AnnotatedSettings,
  owner: RouteOwner,
  { type, path }: PathMatch,
  { service }: IngressBackend,
): RouteSettings {
  const { target, cookie, basicAuth, externalAuth, ...others } = settings;
  const values: Record<(typeof ROUTE_VARIABLES)[number], string> = {
    namespace: owner.namespace,
    ingress_name: owner.name,
    service_name: service?.name ?? '',
    service_port: String(service?.port?.number ?? service?.port?.name ?? ''),
    location_path: path,
  };
  const used = ROUTE_VARIABLES.filter((name) => variables.includes(name));
  const hasGroups = type === 'regex' && variables.some((name) => /^\d$/.test(name));
  const isLiteral = type !== 'regex' || /^[\w/~%-]*$/.test(path);
  return {
    ...others,
    // As in ingress-nginx, a target that equals the path rewrites nothing.
    ...(target && rewriteTarget !== path && { target }),
    ...(cookie && { cookie: { path: isLiteral ? path : '/', ...cookie } }),
    ...(!path.startsWith(ACME_PATH) && definedOnly({ basicAuth, externalAuth })),
    ...(hasGroups && { capturePattern: path }),
    ...(used.length > 0 && {
      constants: Object.fromEntries(used.map((name) => [name, values[name]])),
    }),
  };
}

function routeEntries(routes: readonly HttpRoute[], annotated: AnnotatedSettings): number {
  const { settings, canary, defaultService, clientCertificates } = annotated;
  const copies = canary ? CANARY_ROUTES_LIMIT : defaultService ? 2 : 1;
  const perRoute =
    copies * DEFAULT_LISTEN_PORTS.length + textEntries([settings, canary, clientCertificates]);
  const sections = new Set(
    routes.map(({ backends, settings: { capturePattern, constants, cookie } }) =>
      JSON.stringify([backends, capturePattern, constants, cookie?.path]),
    ),
  );
  const externalHosts = new Set(
    routes.flatMap(backendsOfRoute).flatMap(({ externalHost }) => externalHost ?? []),
  );
  const passwords = settings.basicAuth?.users.map(passwordEntries) ?? [];
  return routes.reduce(
    (sum, { path }) =>
      sum + perRoute + copies * DEFAULT_LISTEN_PORTS.length * textEntries(path.path),
    sections.size * SECTION_ENTRIES * Math.min(copies, 2) +
      externalHosts.size * EXTERNAL_HOST_ENTRIES +
      passwords.reduce((sum, entries) => sum + entries, 0),
  );
}

/** Every backend that the proxy may connect to for a route. */
export const backendsOfRoute = ({
  backends,
  whenEmpty,
  settings,
}: HttpRoute): readonly HttpBackend[] =>
  [...backends, whenEmpty, settings.externalAuth?.server?.backend].filter(
    (one) => one !== undefined,
  );

function reportAnnotations({ idle, missingGuards }: AnnotatedSettings, report: Report): void {
  if (idle.length > 0) report('WithoutEffect', `annotations: ${idle.join('; ')}`);
  if (missingGuards.length === 0) return;
  report(
    'Closed',
    `all requests are answered with 503, because these annotations cannot be enforced: ${missingGuards.join('; ')}`,
  );
}

/**
 * `ImplementationSpecific` is treated as `Prefix`. A trailing `/*`, which some cloud controllers require, also means a
 * prefix. A path that only another Ingress turns into a regular expression stays a prefix if it is not a valid one.
 */
function pathOf(given: HTTPIngressPath, isPattern: boolean, isOwnPattern: boolean): PathMatch {
  const path = decodeNonAscii(given.path ?? '');
  const { pathType } = given;
  if (pathType === 'Exact') return { type: 'exact', path };
  const pattern: PathMatch = { type: 'regex', path: path || '/' };
  if (isOwnPattern || (isPattern && isUsable(pattern))) return pattern;
  const start = pathType === 'Prefix' ? path : path.replace(/\/\*$/, '/');
  return { type: 'prefix', path: withoutEndSlashes(start) || '/' };
}

const PATH_RULE = `it has spaces or control characters, more than ${PATH_LIMIT} characters, or is not a valid regular expression`;

/** Spaces and line breaks are never in a path, and would end a word or a line in the proxy's configuration. */
function isUsable({ type, path }: PathMatch): boolean {
  if (path.length > PATH_LIMIT || /[\s\p{Cc}]/u.test(path)) return false;
  if (type !== 'regex') return true;
  try {
    // JavaScript lacks PCRE's inline flags, such as `(?i)`.
    return new RegExp(path.replace(/\(\?-?i\)/g, '')) instanceof RegExp;
  } catch {
    return false;
  }
}

function certificatesOf(
  owner: RouteOwner,
  entries: readonly {
    readonly secretName: string;
    readonly previous: readonly string[];
    readonly hosts: readonly string[];
  }[],
  view: View,
  report: Report,
): readonly Certificate[] {
  const { namespace } = owner;
  // TLS entries without hosts share one host list, and only the first usable certificate for that list would be served.
  const covered = new Set<readonly string[]>();
  return entries.flatMap(({ hosts, secretName, previous }) => {
    if (secretName === '') return [];
    const read = (name: string): ReturnType<typeof pemOf> => {
      const secret = view.get('Secret', namespace, name);
      return secret === undefined ? { problem: 'does not exist' } : pemOf(secret);
    };
    const own = read(secretName);
    if ('problem' in own) report('CertificateMissing', `Secret ${secretName} ${own.problem}`);
    const served = 'problem' in own ? previous.find((name) => 'pem' in read(name)) : secretName;
    const found = served === secretName || served === undefined ? own : read(served);
    if ('problem' in found || covered.has(hosts)) return [];
    covered.add(hosts);
    return { owner, secret: `${namespace}/${served}`, port: TLS_PORT, hosts, pem: found.pem };
  });
}
