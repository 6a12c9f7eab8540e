// The model of the proxy's configuration: maps from hosts and paths to sections (HAProxy backends), and how each
// section handles a request. Pure.
//
//   host --hosts--> site --with the path: exact, prefix--> section --> its servers
//   a host with patterns or conditions has its routes as lines instead, in their order

import { fairShare } from '../../kinds/values/fair-share.ts';
import type {
  Certificate,
  ListenPort,
  HostPort,
  HostRoutes,
  HttpBackend,
  HttpRoute,
  HttpRoutes,
  ProxyOptions,
  RouteOwner,
  StreamRoute,
} from '../../objects/ingress/http-routes.ts';
import type { Rejection } from '../../objects/ingress/rejections.ts';
import { LOOP_LINES, userlistLines } from './access-lines.ts';
import { choiceLines, patternsOf, sectionLines, serverWords } from './proxy-lines.ts';
import { digest } from './proxy-text.ts';
import { countedServiceOf } from './proxy-traffic.ts';
import type { ProxyStream } from './proxy-streams.ts';

/** A backend server. */
export interface ProxyServer {
  readonly address: string;
  readonly port: number;
  /** The server's load-balancing weight, from 1 to 256. */
  readonly weight: number;
}

/** An HAProxy backend, shared by all routes with the same Services and settings. */
export interface ProxySection {
  readonly name: string;
  readonly lines: readonly string[];
  /** `NAMESPACE/SERVICE` in the request metrics; absent if the section's requests are not counted. */
  readonly service?: string;
  /** `NAMESPACE/SERVICE` of each Service that gets its requests. Absent for streams, and in a proxy that 0.4.0 started. */
  readonly services?: readonly string[];
  readonly hasNoAccessLog?: boolean;
  /** Whether the backend carries TCP streams rather than HTTP requests. */
  readonly isStream?: boolean;
  /** The options after each server's address. */
  readonly serverOptions: string;
  readonly servers: readonly ProxyServer[];
  /** The addresses of further servers, which get no requests because they have stopped answering. */
  readonly excluded?: readonly string[] | undefined;
  /** The `userlist` section that the lines refer to. */
  readonly userlist?: readonly string[];
  /** The certificates and keys that the server options refer to. */
  readonly pems?: readonly string[];
}

type Entries = Readonly<Record<string, string>>;

export interface ProxySite {
  readonly options: ProxyOptions;
  /** The CA certificates of the hosts that ask clients for a certificate. */
  readonly clientAuthorities: Entries;
  readonly sections: readonly ProxySection[];
  /** Configuration lines that choose the HAProxy backend for requests that the maps cannot route. */
  readonly choices: readonly (readonly string[])[];
  /** The regular expressions in `choices`, each once. */
  readonly patterns: readonly string[];
  readonly maps: {
    /** Ports and hosts that have routes, such as `80:example.com`; `-` stands for all other hosts. */
    readonly hosts: Entries;
    /** Maps a host and path, with a trailing slash, to a section. */
    readonly exact: Entries;
    /** Maps a host and path prefix to a section (an HAProxy backend). */
    readonly prefix: Entries;
    /** The responses to ACME HTTP-01 challenges, by path, or by host and path. */
    readonly challenges: Entries;
    /** Hosts that are redirected to HTTPS; absent if no section looks them up. */
    readonly secured?: Entries;
    /** The sections whose requests wait: see holds/hold-lines.ts. Absent if the proxy cannot hold requests. */
    readonly holds?: Entries;
  };
  /** The default backend, for unmatched requests at the standard ports; undefined for 404. */
  readonly fallback: string | undefined;
  readonly streams: readonly ProxyStream[];
  readonly doors: readonly ListenPort[];
  readonly certificates: readonly Certificate[];
}

/** The mark that identifies a rejected certificate. A new certificate in the same Secret has a different mark. */
export const certificateMark = (secret: string, pem: string): string => `${secret} ${digest(pem)}`;
/** The mark that identifies a rejected regular expression. */
export const patternMark = (pattern: string): string => `pattern ${digest(pattern)}`;
/** The mark that identifies a port that the proxy cannot bind. */
export const portMark = (port: number): string => `port ${port}`;
/** The port of a mark; undefined for other kinds of mark. */
export function portOfMark(mark: string): number | undefined {
  const port = /^port (\d+)$/.exec(mark)?.[1];
  return port === undefined ? undefined : Number(port);
}

/** The most servers in all sections together. Beyond its fair share, a namespace's sections get only some of their pods. */
export const SERVERS_LIMIT = 50_000;

interface WantedSection extends Omit<ProxySection, 'servers'> {
  readonly namespace: string;
  readonly backends: readonly HttpBackend[];
}

/**
 * Parts that the proxy rejected are left out and passed to `onRefused`. A rejected section answers 503 and has no
 * servers, as they may be the cause.
 */
export function siteOf(
  { options, doors, hosts, fallback, streams, certificates, tlsHosts }: HttpRoutes,
  serversOf: (backend: HttpBackend) => readonly ProxyServer[],
  challenges: Entries = {},
  refused: ReadonlySet<string> = new Set(),
  onRefused: (mark: string, rejection: Rejection) => void = () => undefined,
): ProxySite {
  const isRefused = (mark: string, owner: RouteOwner, part: Rejection['part']): boolean => {
    if (refused.has(mark)) onRefused(mark, { owner, part });
    return refused.has(mark);
  };
  const sections = new Map<string, WantedSection>();
  let secured: readonly string[] = [];
  const clientAuthorities: Record<string, string> = {};
  const sectionOf = (route: SectionUse): string => {
    const { owner, backends, settings } = route;
    const name = sectionName({ backends, settings });
    const isClosed = isRefused(name, owner, 'settings');
    if (!isClosed && settings.isTlsByHost === true) secured = tlsHosts;
    const auth = isClosed ? undefined : authServerOf(route);
    const authSection = auth && sectionOf(auth);
    if (!sections.has(name)) {
      const served = isClosed ? { owner, backends: [], settings: { answer: 503 } } : route;
      const service = countedServiceOf(backends);
      sections.set(name, {
        ...wantedSection(name, served, authSection),
        ...(service && { service }),
      });
    }
    return name;
  };
  const streamSectionOf = ({ owner, backends: all }: StreamRoute): string => {
    const name = `stream_${sectionName({ backends: all, settings: {} })}`;
    const { namespace } = owner;
    const backends = isRefused(name, owner, 'settings') ? [] : all;
    sections.set(name, { name, lines: [], isStream: true, serverOptions: '', namespace, backends });
    return name;
  };
  const maps = { exact: {} as Record<string, string>, prefix: {} as Record<string, string> };
  const choices: (readonly string[])[] = [];
  const patterns = new Set<string>();
  for (const host of hosts) {
    const site = siteName(host);
    const isPlain = !hasConditions(host);
    for (const route of host.routes) {
      const { owner, path } = route;
      const own = patternsOf(route);
      const authority = route.settings.clientCertificates?.authority;
      if (authority !== undefined) clientAuthorities[host.host] ??= authority;
      if (own.some((pattern) => isRefused(patternMark(pattern), owner, 'pattern'))) continue;
      for (const pattern of own) patterns.add(pattern);
      if (!isPlain) choices.push(choiceLines(route, site, sectionOf(route)));
      else if (path.type === 'exact') maps.exact[`${site}${path.path}/`] = sectionOf(route);
      else maps.prefix[`${site}${path.path === '/' ? '' : path.path}/`] = sectionOf(route);
    }
  }
  const rest = {
    fallback: fallback && sectionOf(fallback),
    streams: streams.map((one) => {
      const { port, host, type } = one;
      return { port, host, type, section: streamSectionOf(one) };
    }),
  };
  return {
    ...rest,
    options,
    clientAuthorities,
    choices,
    patterns: [...patterns],
    maps: {
      ...maps,
      hosts: Object.fromEntries(hosts.map((hostPort) => [siteName(hostPort), siteName(hostPort)])),
      challenges,
      holds: {},
      ...(secured.length > 0 && {
        secured: Object.fromEntries(secured.map((host) => [host, '1'])),
      }),
    },
    certificates: certificates.filter(
      ({ owner, secret, pem }) =>
        refused.size === 0 || !isRefused(certificateMark(secret, pem), owner, 'certificate'),
    ),
    doors: doors.filter(({ port }) => !refused.has(portMark(port))),
    sections: withServers([...sections.values()], serversOf),
  };
}

type SectionUse = Pick<HttpRoute, 'owner' | 'backends' | 'settings'>;

function authServerOf({ owner, settings }: SectionUse): SectionUse | undefined {
  const server = settings.externalAuth?.server;
  const tls = {
    protocol: 'https',
    backendTls: { name: server?.host ?? '', sendsName: true },
  } as const;
  return server && { owner, backends: [server.backend], settings: server.isTls ? tls : {} };
}

function wantedSection(name: string, use: SectionUse, authSection?: string): WantedSection {
  const { owner, backends, settings } = use;
  const { basicAuth, backendTls } = settings;
  const externalHost = backends[0]?.externalHost;
  return {
    name,
    lines: [
      ...sectionLines(settings, authSection),
      ...(externalHost === undefined ? [] : LOOP_LINES),
    ],
    services: backends
      .filter((backend) => backend.externalHost === undefined)
      .map(({ namespace, service }) => `${namespace}/${service}`),
    serverOptions: serverWords(settings, externalHost),
    ...(settings.hasNoAccessLog === true && { hasNoAccessLog: true }),
    ...(basicAuth && { userlist: userlistLines(basicAuth) }),
    ...(backendTls && { pems: [backendTls.authority ?? [], backendTls.pem ?? []].flat() }),
    namespace: owner.namespace,
    backends,
  };
}

function withServers(
  sections: readonly WantedSection[],
  serversOf: (backend: HttpBackend) => readonly ProxyServer[],
): readonly ProxySection[] {
  const counts = new Map<string, number[]>();
  for (const { namespace, backends } of sections) {
    if (!counts.has(namespace)) counts.set(namespace, []);
    for (const backend of backends) counts.get(namespace)!.push(serversOf(backend).length);
  }
  const demands = [...counts.values()].map((own) => own.reduce((sum, count) => sum + count, 0));
  const share = fairShare(demands, SERVERS_LIMIT);
  const caps = new Map([...counts].map(([name, own]) => [name, fairShare(own, share) || 1]));
  return sections.map(({ namespace, backends, ...section }) => ({
    ...section,
    servers: weightServers(
      backends.map((one) => [one.weight, serversOf(one).slice(0, caps.get(namespace))]),
    ),
  }));
}

/** File systems allow 255 bytes, and a file has a suffix while it is written. */
const FILE_NAME_LIMIT = 200;

/** The file name for a Secret's certificate. NAMESPACE/NAME contains a slash, which a file name must not. */
export function certificateFile(secret: string): string {
  const name = secret.replace('/', '_');
  const isShort = name.length <= FILE_NAME_LIMIT;
  return `${isShort ? name : `${name.slice(0, FILE_NAME_LIMIT)}_${digest(name)}`}.pem`;
}

/** `-` is not a valid host name. */
const siteName = ({ port, host }: Pick<HostRoutes, 'port' | 'host'>): string =>
  `${port}:${host === '' ? '-' : host}`;

/** Parses a name made by `siteName`. */
export function parseSiteName(name: string): HostPort {
  const [port, host] = name.split(/:(.*)/s) as [string, string];
  return { port: Number(port), host: host === '-' ? '' : host };
}

const hasConditions = ({ routes }: HostRoutes): boolean =>
  routes.some(({ path, conditions = [] }) => path.type === 'regex' || conditions.length > 0);

/** Contains the Service's name, for readers of the proxy's statistics, and a hash of the section's content. */
function sectionName({ backends, settings }: Pick<HttpRoute, 'backends' | 'settings'>): string {
  const [first] = backends;
  const name = first === undefined ? 'none' : `${first.namespace}_${first.service}_${first.port}`;
  const isPlain = backends.length <= 1 && first?.client === undefined && !first?.isAuthServer;
  if (isPlain && Object.keys(settings).length === 0) return name;
  const text = JSON.stringify([backends, settings]);
  return `${name}_${digest(text)}`;
}

/** The proxy's scale for weights. */
const WEIGHT_LIMIT = 256;

/** Scales weights so that each Service gets its share of traffic, however many servers it has. */
function weightServers(
  parts: readonly (readonly [number, readonly ProxyServer[]])[],
): readonly ProxyServer[] {
  const filled = parts.filter(([weight, servers]) => weight > 0 && servers.length > 0);
  if (filled.length === 1) return filled[0]![1];
  const each = filled.map(([weight, servers]) => weight / servers.length);
  const most = Math.max(...each);
  return filled.flatMap(([, servers], i) => {
    const weight = Math.max(1, Math.round((each[i]! / most) * WEIGHT_LIMIT));
    return servers.map((server) => ({ ...server, weight }));
  });
}
