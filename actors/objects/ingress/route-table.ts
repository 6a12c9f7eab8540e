// The route table: combines Ingresses and Gateway routes into everything that the proxy serves. Pure.
//
//   objects --read--> costs --budget--> claims of hosts --expanded--> routes, streams, certificates, problems

import type { ObjectView } from '../objects.ts';
import { divideBudget, type Budget, type Expense, type NamespaceUsage } from './budget.ts';
import { chooseCertificates } from './certificate-choice.ts';
import { createClaims, NO_CLAIMS, type ClaimRecords, type Claims, type Tickets } from './claims.ts';
import { sortByAge } from './gateway/gateway-kinds.ts';
import { deepWildcard, readGateways } from './gateway/gateway-routes.ts';
import type { ReadGateway, ReadGateways } from './gateway/gateway-routes.ts';
import { claimGatewayHosts, gatewayTable } from './gateway/gateway-table.ts';
import { createHostOwners } from './host-owners.ts';
import {
  decodeNonAscii,
  DEFAULT_LISTEN_PORTS,
  hostPortKey,
  ownerKey,
  ownerNameFor,
  TLS_PORT,
  wildcardOf,
  type HostPort,
  type HostRoutes,
  type HttpRoute,
  type HttpRoutes,
  type ListenPort,
  type ProxyOptions,
  type RouteProblem,
  type StreamRoute,
} from './http-routes.ts';
import { servedClassOf } from './ingress-classes.ts';
import { readIngress, type ReadIngress } from './ingress-routes.ts';
import { claimIngressHosts, ingressTable, type IngressTable } from './ingress-table.ts';
import { readAnnotations } from './nginx/annotations.ts';
import { withAlternatives } from './nginx/canaries.ts';
import { sharedHostsOf } from './nginx/shared-hosts.ts';
import { ANNOTATION_HEADER_LIMIT_BYTES, NO_CONFIG, proxyOptionsOf } from './nginx/zone-config.ts';
import type { IngressConfig } from './nginx/zone-config.ts';
import { readReservations, reservedFor, type Reservations } from './reservations.ts';
import { arrangeRoutes } from './route-order.ts';

export interface RouteTable extends HttpRoutes, Pick<IngressTable, 'certifiableHosts'> {
  /** The Gateways by NAMESPACE/NAME. */
  readonly gateways: ReadonlyMap<string, ReadGateway>;
  readonly usage: readonly NamespaceUsage[];
  /** The Secrets and ConfigMaps that annotations refer to, as KIND/NAMESPACE/NAME. */
  readonly references: ReadonlySet<string>;
  /** The claims to record, by namespace. */
  readonly tickets: ReadonlyMap<string, Tickets>;
}

type View = Pick<ObjectView, 'get' | 'list'>;

interface ReadObjects {
  readonly allIngresses: readonly ReadIngress[];
  readonly read: ReadGateways;
  readonly budget: Budget;
  readonly claims: Claims;
  readonly references: ReadonlySet<string>;
}

function readObjects(
  view: View,
  reservations: Reservations,
  records: ClaimRecords,
  config: IngressConfig,
  node?: string,
): ReadObjects {
  const ours = view.list('Ingress').filter((one) => servedClassOf(one, view) !== undefined);
  const references = new Set<string>();
  const get: View['get'] = (kind, namespace, name) => {
    references.add(`${kind}/${namespace}/${name}`);
    return view.get(kind, namespace, name);
  };
  const annotated = sortByAge(ours, (one) => one).map(
    (one) => [one, readAnnotations(one, { get }, config)] as const,
  );
  const inputs = { view, reservations, sharedHosts: sharedHostsOf(annotated) };
  const allIngresses = annotated.map(([one, settings]) => readIngress(one, settings, inputs));
  const claims = createClaims(records);
  const read = readGateways(view, claims, node);
  const expenses = [...read.gateways.values(), ...allIngresses, ...read.routes];
  const budget = divideBudget(expenses, records.inheritedUsage);
  return { allIngresses, read, claims, budget, references };
}

/** Each namespace's usage of the proxy's configuration budget, computed without expanding any route. */
export const proxyUsage = (
  view: View,
  records: ClaimRecords,
  config = NO_CONFIG,
): readonly NamespaceUsage[] =>
  readObjects(view, readReservations(view), records, config).budget.usage;

/** What is known of a table once its objects are read. */
export type TableOutline = Pick<RouteTable, 'references' | 'usage'>;
export type TableSteps = Generator<TableOutline, RouteTable>;

export function finishSteps(steps: TableSteps): RouteTable {
  for (;;) {
    const step = steps.next();
    if (step.done === true) return step.value;
  }
}

/** With `node`, Gateways that ask for addresses of other machines are left out. */
export const httpRoutes = (...args: Parameters<typeof httpRouteSteps>): RouteTable =>
  finishSteps(httpRouteSteps(...args));

/** Builds the table in steps. All Ingresses are read in the first, so the table has their state at that moment. */
export function* httpRouteSteps(
  view: View,
  node?: string,
  records = NO_CLAIMS,
  config = NO_CONFIG,
): TableSteps {
  const reservations = readReservations(view);
  const { allIngresses, read, claims, budget, references } = readObjects(
    view,
    reservations,
    records,
    config,
    node,
  );
  const outline = { references, usage: budget.usage };
  yield outline;
  const owners = createHostOwners(claims, reservations);
  const allGateways = [...read.gateways.values()];
  const fits = (expense: Expense): boolean => !budget.refused.has(expense);
  const problems = [...budget.problems];

  const served = allIngresses.filter(fits);
  for (const ingress of served) claimIngressHosts(ingress, owners);
  const claimed = claimGatewayHosts(
    allGateways.filter(fits),
    read.routes.filter(fits),
    claims,
    owners,
  );
  yield outline;
  const ingresses = ingressTable(served, claims, owners, problems);
  const gateways = gatewayTable(claimed, view, claims, owners, problems);

  const { fallback, tlsHosts, certifiableHosts } = ingresses;
  const hasIngresses = ingresses.routes.length > 0 || fallback !== undefined;
  const doors = distinctPorts([
    ...(hasIngresses ? DEFAULT_LISTEN_PORTS : []),
    ...(ingresses.streams.length > 0
      ? [{ port: TLS_PORT, shown: TLS_PORT, type: 'tls' } as const]
      : []),
    ...gateways.doors,
  ]);
  const routes = [...ingresses.routes, ...gateways.routes];
  const places = [...gateways.ports, ...reservedHostPorts(reservations, doors, routes)];
  yield outline;
  const arranged = arrangeRoutes(routes, places, claims, owners, problems);
  yield outline;
  const hosts = withAlternatives(arranged, ingresses.canaries, problems);
  const certificates = [...ingresses.certificates, ...gateways.certificates];
  return {
    options: withHeaderBytes(proxyOptionsOf(config), served, problems),
    ...outline,
    doors,
    hosts: hosts.map((host) => withoutForeignFallback(host, fallback, reservations)),
    fallback,
    streams: [...ingresses.streams, ...streamsBeside(ingresses, gateways.streams, problems)],
    certificates: chooseCertificates(certificates, hosts, claims, owners, problems),
    tlsHosts,
    problems: boundProblems(problems),
    certifiableHosts,
    gateways: read.gateways,
    tickets: claims.next,
  };
}

/** HAProxy has one buffer size, so the largest request of any Ingress applies to all. */
function withHeaderBytes(
  options: ProxyOptions,
  ingresses: readonly ReadIngress[],
  problems: RouteProblem[],
): ProxyOptions {
  const limit = Math.max(options.headerBytes, ANNOTATION_HEADER_LIMIT_BYTES);
  let { headerBytes } = options;
  for (const { owner, annotated } of ingresses) {
    const wanted = annotated.headerBytes ?? 0;
    headerBytes = Math.max(headerBytes, Math.min(wanted, limit));
    if (wanted <= limit) continue;
    const message = `proxy-buffer-size is limited to ${limit >> 10}k: raise that with skein ingress set proxy-buffer-size=SIZE`;
    problems.push({ owner, reason: 'WithoutEffect', message });
  }
  return { ...options, headerBytes };
}

/** A reserved host has an entry even without routes, so that wider routes of other namespaces do not get its requests. */
function reservedHostPorts(
  reservations: Reservations,
  doors: readonly ListenPort[],
  routes: readonly HttpRoute[],
): readonly HostPort[] {
  if (reservations.hosts.size === 0) return [];
  const wildcards = new Set(routes.map(({ host }) => host.replace('**', '*')));
  const usual = doors.filter(({ port }) =>
    DEFAULT_LISTEN_PORTS.some((listener) => listener.port === port),
  );
  return [...reservations.hosts].flatMap(([host, namespace]) => {
    const wildcard = wildcardOf(host);
    const isCovered =
      wildcard !== host &&
      wildcards.has(wildcard) &&
      reservedFor(reservations, wildcard) === namespace;
    return isCovered ? [] : usual.map(({ port }) => ({ port, host: deepWildcard(host) }));
  });
}

/** At a reserved host, a path without a route gets 404 instead of another namespace's default backend. */
function withoutForeignFallback(
  site: HostRoutes,
  fallback: HttpRoute | undefined,
  reservations: Reservations,
): HostRoutes {
  const { port, host, routes } = site;
  const namespace = reservedFor(reservations, host);
  if (!fallback || namespace === undefined || namespace === fallback.owner.namespace) return site;
  const isWhole = ({ path, conditions = [] }: HttpRoute): boolean =>
    path.type !== 'exact' && path.path === '/' && conditions.length === 0;
  if (routes.some(isWhole)) return site;
  const notFound = { ...fallback, port, host, backends: [], settings: { answer: 404 } };
  return { port, host, routes: [...routes, notFound] };
}

/** An Ingress that has a certificate for its host takes precedence over TLSRoutes, as it does over HTTPRoutes. */
function streamsBeside(
  { routes, certificates, streams: passed }: IngressTable,
  streams: readonly StreamRoute[],
  problems: RouteProblem[],
): readonly StreamRoute[] {
  if (streams.length === 0) return streams;
  const secured = new Set(
    certificates.flatMap(({ owner, hosts }) => hosts.map((host) => `${owner.namespace} ${host}`)),
  );
  const holders = new Map(
    routes
      .filter(({ owner: { namespace }, host }) =>
        [host, wildcardOf(host)].some((name) => secured.has(`${namespace} ${name}`)),
      )
      .map((route) => [hostPortKey(route), route.owner]),
  );
  for (const stream of passed) holders.set(hostPortKey(stream), stream.owner);
  const free = streams.filter((stream) => !holders.has(hostPortKey(stream)));
  const partlyServed = new Set(free.map(({ owner }) => owner));
  for (const { owner, ...place } of streams) {
    const holder = holders.get(hostPortKey(place));
    if (holder === undefined) continue;
    const message = `${place.host} belongs to ${ownerNameFor(owner, holder)}, which has a certificate for it`;
    problems.push({ owner, reason: 'HostnameTaken', message, isPartial: partlyServed.has(owner) });
  }
  return free;
}

/** Keeps one entry for each port and type, so a port may have one entry for HTTP and one for streams. */
const distinctPorts = (doors: readonly ListenPort[]): readonly ListenPort[] =>
  [
    ...new Map(
      doors.toReversed().map((listener) => [`${listener.port} ${listener.type}`, listener]),
    ).values(),
  ].sort((a, b) => a.port - b.port || (a.type < b.type ? -1 : 1));

const PROBLEMS_PER_REASON_LIMIT = 5;
const MESSAGE_LIMIT = 1_000;

/** Removes duplicate problems, and keeps only a few for each object, parent and reason. */
function boundProblems(problems: readonly RouteProblem[]): readonly RouteProblem[] {
  const messagesByOwner = new Map<string, string[]>();
  return problems.flatMap((problem) => {
    const key = `${ownerKey(problem.owner)} ${problem.parent} ${problem.reason}`;
    const messages = messagesByOwner.getOrInsert(key, []);
    if (messages.length === PROBLEMS_PER_REASON_LIMIT) return [];
    const message = problem.message.slice(0, MESSAGE_LIMIT);
    if (messages.includes(message)) return [];
    messages.push(message);
    return { ...problem, message };
  });
}

/** The route of a request, by the rules that the proxy follows as well. */
export function routeOf(
  { hosts, fallback }: Pick<HttpRoutes, 'hosts' | 'fallback'>,
  host: string,
  path: string,
  port = 80,
): HttpRoute | undefined {
  const name = host.toLowerCase();
  const places = [name, wildcardOf(name), ''];
  const own = places
    .map((place) => hosts.find((one) => one.port === port && one.host === place))
    .find(Boolean);
  return own?.routes.find((route) => matches(route, decodeNonAscii(path))) ?? fallback;
}

function matches({ path: { type, path: wanted } }: HttpRoute, path: string): boolean {
  switch (type) {
    case 'exact':
      return path === wanted;
    case 'prefix':
      return wanted === '/' || `${path}/`.startsWith(`${wanted}/`);
    case 'regex':
      return new RegExp(`^(?:${wanted})`, 'i').test(path);
  }
}
