// Generates HAProxy's files: its configuration, and the maps and certificates that it refers to. Pure.

import { TLS_PORT, wildcardOf, type ListenPort } from '../../objects/ingress/http-routes.ts';
import { clientLines, connectionLines } from './client-lines.ts';
import {
  HOLD_SCRIPT,
  HOLD_SCRIPT_FILE,
  HOLD_TABLES,
  holdLines,
  LATE_MAP,
  STREAM_RULES,
  UNAVAILABLE_PAGE,
} from './holds/hold-lines.ts';
import {
  AUTH_SOCKET,
  SCRIPT,
  SCRIPT_FILE,
  scriptLines,
  SELF_SOCKET,
  withScriptSettings,
} from './proxy-script.ts';
import { mapFile, pemFile, quoted } from './proxy-text.ts';
import { certificateFile, parseSiteName } from './proxy-site.ts';
import { isStreamListener, STREAM_DEFAULTS, streamParts, webSocket } from './proxy-streams.ts';
import {
  ARRIVAL_RULE,
  LATENCY_MAP,
  LATENCY_MAP_TEXT,
  LATENCY_RULES,
  LATENCY_TABLE,
} from './proxy-traffic.ts';
import { hasExact, MAPS, type LoadedSection, type LoadedSite } from './proxy-update.ts';
import { sectionText } from './section-text.ts';
import { FAILURE_RING } from '../../objects/ingress/failed-requests.ts';
import { logRules, ACCESS_RING } from './access-log.ts';

/** Where a proxy listens and keeps its files. */
export interface ProxyEnvironment {
  readonly directory: string;
  readonly addresses: readonly string[];
  /** The ports that the proxy binds in place of the ports that clients use. */
  readonly ports: Readonly<Record<number, number>>;
  /** The user that the worker processes run as; undefined for the user that starts the proxy. */
  readonly user: ProxyUser | undefined;
}

export interface ProxyUser {
  readonly name: string;
  /** The user's gid. Without it the workers would keep root's group. */
  readonly group: number;
}

export const CONFIGURATION = 'haproxy.cfg';
export const ADMIN_SOCKET = 'admin.sock';
const certificateList = (port: number): string => `certificates-${port}.list`;
/** The default certificate, served for hosts that have none. */
export const DEFAULT_CERTIFICATE = 'own.pem';

/** After a reload, old workers and their connections are stopped after this time at the latest. */
const HARD_STOP_AFTER = '1h';
const IDLE_TIMEOUT_LIMIT_SECONDS = 60;

/** The part of each buffer that is kept free for the headers that the proxy adds. */
const REWRITE_BYTES = 8_192;
const HEADER_COUNT_LIMIT = 500;
/** Tells the socket for the proxy's own subrequests from the others named 443. */
const SELF_SOCKET_ID = 1_000_443;

/** A line of a certificate list has room for 64 kB and 2,048 words. */
const HOSTS_PER_LINE = 200;

/** The content of each file, by name. */
export function filesOf(
  site: LoadedSite,
  environment: ProxyEnvironment,
): ReadonlyMap<string, string> {
  const { maps, certificates, doors, clientAuthorities, sections } = site;
  // The first certificate is the default for hosts that no other matches.
  const listAt = (port: number): string => {
    const shown = certificates.filter((one) => one.port === port);
    const usual = shown.find(({ hosts }) => hosts.includes(''));
    const verified = new Map(port === TLS_PORT ? Object.entries(clientAuthorities) : []);
    const lines = shown.flatMap(({ secret, hosts }) => {
      const named = hosts.filter((host) => host !== '' && !verified.has(host));
      return Array.from({ length: Math.ceil(named.length / HOSTS_PER_LINE) }, (_, i) => {
        const some = named.slice(i * HOSTS_PER_LINE, (i + 1) * HOSTS_PER_LINE);
        return `${certificateFile(secret)} ${some.join(' ')}`;
      });
    });
    const first = usual === undefined ? DEFAULT_CERTIFICATE : certificateFile(usual.secret);
    const verifying = [...verified].map(([host, authority]) => {
      const own = [host, wildcardOf(host)]
        .map((name) => shown.find(({ hosts }) => hosts.includes(name)))
        .find(Boolean);
      const file = own === undefined ? first : certificateFile(own.secret);
      return `${file} [ca-file ${pemFile(authority)} verify optional] ${host}`;
    });
    return [`${first} !*`, ...verifying, ...lines, ''].join('\n');
  };
  // Several Ingresses may use the same Secret.
  const pems = certificates.map(({ secret, pem }) => [certificateFile(secret), pem] as const);
  return new Map([
    ...pems,
    ...[...Object.values(clientAuthorities), ...sections.flatMap((one) => one.pems ?? [])].map(
      (pem) => [pemFile(pem), pem] as const,
    ),
    [SCRIPT_FILE, SCRIPT],
    [HOLD_SCRIPT_FILE, HOLD_SCRIPT],
    [LATE_MAP, ''],
    [LATENCY_MAP, LATENCY_MAP_TEXT],
    ...doors
      .filter(({ type }) => type === 'https' || type === 'tls')
      .map(({ port }) => [certificateList(port), listAt(port)] as const),
    ...MAPS.map(
      (name) =>
        [
          mapFile(name),
          Object.entries(maps[name] ?? {})
            .map(([key, value]) => `${key} ${value}\n`)
            .join(''),
        ] as const,
    ),
    [CONFIGURATION, configuration(site, environment).join('\n')],
  ]);
}

function configuration(site: LoadedSite, environment: ProxyEnvironment): readonly string[] {
  const { user } = environment;
  const { options } = site;
  const canHold = site.maps.holds !== undefined;
  const rules = site.sections.flatMap(({ lines }) => lines);
  const userlists = new Map(site.sections.map(({ userlist = [] }) => [userlist[0], userlist]));
  const longest = site.sections.reduce(
    (most, section) => Math.max(most, idleTimeoutOf(section)),
    IDLE_TIMEOUT_LIMIT_SECONDS,
  );
  return [
    'global',
    `  default-path origin ${quoted(environment.directory)}`,
    `  stats socket unix@${ADMIN_SOCKET} mode 600 level admin`,
    ...(user === undefined ? [] : [`  user ${user.name}`, `  gid ${user.group}`]),
    // Otherwise a second proxy could listen beside the first.
    '  noreuseport',
    // HAProxy's HTTP client is unused, and this saves loading the machine's CA certificates.
    '  httpclient.ssl.verify none',
    `  hard-stop-after ${HARD_STOP_AFTER}`,
    `  ssl-default-bind-options ssl-min-ver ${options.tlsVersions[0]} ssl-max-ver ${options.tlsVersions.at(-1)} no-tls-tickets`,
    ...(options.ciphers === undefined
      ? []
      : [`  ssl-default-bind-ciphers ${quoted(options.ciphers)}`]),
    // A session that one host's CA has verified could otherwise be resumed at another host.
    ...(Object.keys(site.clientAuthorities).length > 0 ? ['  tune.ssl.cachesize 0'] : []),
    `  tune.bufsize ${options.headerBytes + REWRITE_BYTES}`,
    `  tune.maxrewrite ${REWRITE_BYTES}`,
    `  tune.http.maxhdr ${HEADER_COUNT_LIMIT}`,
    ...withScriptSettings([
      ...scriptLines(rules),
      ...(canHold ? [`  lua-load ${HOLD_SCRIPT_FILE}`] : []),
    ]),
    '  tune.ssl.default-dh-param 2048',
    ...FAILURE_RING,
    ...(options.hasAccessLog ? ACCESS_RING : []),
    ...[...userlists.values()].flat(),
    'defaults',
    '  mode http',
    // Retry on another server, immediately.
    '  option redispatch 1',
    // A pod may exit while a request to it is in flight.
    '  retry-on conn-failure empty-response',
    // A waiting request whose client has left is not sent, because the client may send it again.
    '  option abortonclose',
    `  ${UNAVAILABLE_PAGE}`,
    '  timeout connect 5s',
    `  timeout http-request ${options.headerSeconds}s`,
    `  timeout http-keep-alive ${options.keepAliveSeconds}s`,
    `  timeout client ${Math.ceil(longest)}s`,
    `  timeout server ${IDLE_TIMEOUT_LIMIT_SECONDS}s`,
    '  timeout tunnel 1h',
    ...(site.doors.some(isWeb) ? frontend(site, environment) : []).map((line, i) =>
      i === 0 ? line : `  ${line}`,
    ),
    ...(usesSocket(site, AUTH_SOCKET)
      ? [
          'frontend auth',
          `  bind ${AUTH_SOCKET} ${ownSocket(environment)}`,
          `  ${ARRIVAL_RULE}`,
          '  http-request set-var(txn.section) req.hdr(x-skein-section)',
          '  http-request del-header x-skein-section',
          '  use_backend %[var(txn.section)]',
        ]
      : []),
    ...LATENCY_TABLE,
    ...HOLD_TABLES,
    'backend nothing',
    '  http-request return status 404 content-type text/plain string "Nothing is served at this address.\\n"',
    ...site.sections
      .filter(({ isStream }) => isStream !== true)
      .flatMap((section) => [
        ...sectionText(section),
        ...(canHold && section.services?.length ? holdLines(section.serverOptions) : []).map(
          (line) => `  ${line}`,
        ),
      ]),
    ...STREAM_DEFAULTS,
    ...streamParts({
      ...site,
      hosts: Object.keys(site.maps.hosts).map(parseSiteName),
      listen: (port) =>
        environment.addresses.map((address) => bound(address, port, environment.ports)),
      rules: [
        ...connectionLines(options),
        ...(options.blockedSources.length === 0 ? [] : ['tcp-request session reject if blocked']),
      ],
      own: ownSocket(environment),
      certificates: certificateList,
    }),
    ...site.sections.filter(({ isStream }) => isStream === true).flatMap(sectionText),
    '',
  ];
}

const idleTimeoutOf = ({ lines }: LoadedSection): number =>
  Math.max(
    0,
    ...lines.map((line) => Number(/^timeout server (\d+)ms$/.exec(line)?.[1] ?? 0) / 1_000),
  );

const usesSocket = ({ sections }: LoadedSite, socket: string): boolean =>
  sections.some(({ lines }) =>
    lines.some((line) => line.startsWith(`http-request lua.skein_auth ${socket}`)),
  );

const isWeb = (listener: ListenPort): boolean => !isStreamListener(listener);

/** The `bind` is named after the listener's port. */
function bound(address: string, port: number, ports: ProxyEnvironment['ports']): string {
  const at = `${address.includes(':') ? `[${address}]` : address}:${ports[port] ?? port}`;
  // Linux reports a socket on one IPv6 address as v6only. Without that option, a reload would not take it over.
  return `bind ${at} name ${port}${address.includes(':') ? ' v6only' : ''}`;
}

/** Options for the proxy's internal sockets, which belong to the workers' user. */
const ownSocket = ({ user }: ProxyEnvironment): string =>
  user === undefined ? 'mode 600' : `mode 600 user ${user.name}`;

function httpListener(
  { port, type }: ListenPort,
  site: LoadedSite,
  environment: ProxyEnvironment,
): readonly string[] {
  const protocols = site.options.usesHttp2 ? 'h2,http/1.1' : 'http/1.1';
  const tls = type === 'https' ? ` ssl crt-list ${certificateList(port)} alpn ${protocols}` : '';
  const isShared = site.doors.some(
    (listener) => listener.port === port && isStreamListener(listener),
  );
  return isShared
    ? [`bind ${webSocket(port)} accept-proxy ${ownSocket(environment)} name ${port}${tls}`]
    : environment.addresses.map((address) => `${bound(address, port, environment.ports)}${tls}`);
}

/** The port suffix in a URL for a listener. Default ports are omitted. */
function portSuffix({ port, shown, type }: ListenPort, ports: ProxyEnvironment['ports']): string {
  const isUsual = shown === (type === 'https' ? 443 : 80) && ports[port] === undefined;
  return isUsual ? '' : `:${ports[port] ?? shown}`;
}

/** Only HAProxy backends that redirect need the port variables. */
function portVariables(site: LoadedSite, { ports }: ProxyEnvironment): readonly string[] {
  const lines = site.sections.flatMap((section) => section.lines);
  const isAsked = (name: string): boolean => lines.some((line) => line.includes(`var(${name})`));
  const doors = site.doors.filter(isWeb);
  const tls = doors.find(({ type }) => type === 'https');
  const isPortAsked = isAsked('txn.port');
  // HAProxy would treat an empty string as a missing argument, and exit.
  return [
    ...doors
      .filter((listener) => isPortAsked && portSuffix(listener, ports) !== '')
      .map(
        (listener) =>
          `http-request set-var-fmt(txn.port) "${portSuffix(listener, ports)}" if { so_name ${listener.port} }`,
      ),
    ...(tls === undefined || !isAsked('txn.tls') || portSuffix(tls, ports) === ''
      ? []
      : [`http-request set-var-fmt(txn.tls) "${portSuffix(tls, ports)}"`]),
  ];
}

/** A Gateway's wildcard matches hosts with up to this many additional labels. */
const DEPTH_LIMIT = 4;

/** Most requests are routed by looking up host and path in the maps. All others go through the rules below. */
function sectionChoice({ maps, choices, fallback }: LoadedSite): readonly string[] {
  const hosts = `map_str(${mapFile('hosts')})`;
  const isDeep = Object.keys(maps.hosts).some((host) => host.includes(':**.'));
  const depths = isDeep ? Array.from({ length: DEPTH_LIMIT }, (_, i) => i + 1) : [];
  const lines = choices.flat();
  const isChoice = (line: string): boolean => line.startsWith('use_backend');
  const lookUp = [
    ...(hasExact(maps)
      ? [`http-request set-var(txn.section) var(txn.parts),map_str(${mapFile('exact')}) if !is-led`]
      : []),
    `http-request set-var(txn.section) var(txn.parts),map_beg(${mapFile('prefix')}) if !is-led`,
  ];
  return [
    'acl is-led var(txn.section) -m found',
    'acl is-known var(txn.site) -m found',
    'http-request set-var(txn.path) path',
    // Most backends treat two slashes as one, so routes do too.
    'http-request set-var(txn.path) path,regsub(//+,/,g) if { path -m sub // }',
    // Decodes only the bytes beyond ASCII, by escaping every other percent sign first.
    `http-request set-var(txn.path) 'var(txn.path),regsub("%(?![89a-f][0-9a-f])",%25,gi),url_dec' if { path -m sub % }`,
    'http-request set-var-fmt(txn.parts) "%[so_name]:%[var(txn.host)]%[var(txn.path)]/"',
    ...lookUp,
    'http-request set-var-fmt(txn.name) "%[so_name]:%[var(txn.host)]" if !is-led',
    `http-request set-var(txn.site) var(txn.name),${hosts} if !is-led`,
    `http-request set-var(txn.site) var(txn.name),regsub(:[^.]+,:*),${hosts} if !is-led !is-known`,
    ...depths.map((depth) => {
      const start = `:${'[^.]+[.]'.repeat(depth)}`;
      return `http-request set-var(txn.site) var(txn.name),regsub(${start},:**.),${hosts} if !is-led !is-known`;
    }),
    'http-request set-var-fmt(txn.site) "%[so_name]:-" if !is-led !is-known',
    'http-request set-var-fmt(txn.parts) "%[var(txn.site)]%[var(txn.path)]/" if !is-led',
    ...lookUp,
    // Requests that the maps have routed skip the rules of all other hosts.
    ...(choices.length === 0
      ? []
      : [
          'http-request allow if is-led',
          'http-request set-var-fmt(txn.place) "%[var(txn.path)]/"',
        ]),
    // Deduplicated, because routes may have conditions in common.
    ...new Set(lines.filter((line) => !isChoice(line))),
    'use_backend %[var(txn.section)] if is-led',
    ...lines.filter(isChoice),
    ...(fallback === undefined ? [] : [`use_backend ${fallback} if { so_name 80 443 }`]),
    'default_backend nothing',
  ];
}

function challengeLines(): readonly string[] {
  const isChallenge = '{ path_beg /.well-known/acme-challenge/ }';
  return [
    `http-request set-var-fmt(txn.acme) "%[var(txn.host)]%[path]" if ${isChallenge}`,
    ...['path', 'var(txn.acme)'].map((key) => {
      const response = `${key},map_str(${mapFile('challenges')})`;
      return `http-request return status 200 content-type text/plain lf-string "%[${response}]" if ${isChallenge} { ${response} -m found }`;
    }),
  ];
}

function frontend(site: LoadedSite, environment: ProxyEnvironment): readonly string[] {
  const doors = site.doors.filter(isWeb);
  const hasSelf = usesSocket(site, SELF_SOCKET);
  const self = `bind ${SELF_SOCKET} accept-proxy ${ownSocket(environment)} name ${TLS_PORT} id ${SELF_SOCKET_ID}`;
  return [
    'frontend web',
    ...doors.flatMap((listener) => httpListener(listener, site, environment)),
    ...(hasSelf ? [self] : []),
    ...connectionLines(site.options),
    ...logRules(site.options.hasAccessLog),
    ...STREAM_RULES,
    ...LATENCY_RULES,
    // Paths with dot segments resolve to a different path than the one that selects the route.
    String.raw`http-request deny deny_status 400 if { path -m sub /. %2e %2E } { path,url_dec -m reg (^|/)\.\.?(/|$) }`,
    // Letters and digits never need percent-encoding, so this may be an attempt to bypass a protected route.
    'http-request deny deny_status 400 if { path -m sub % } { path -m reg %(3[0-9]|[46][1-9A-Fa-f]|[57][0-9Aa]) }',
    // Requests with other methods may have had side effects even though no response came.
    'http-request disable-l7-retry unless { method GET HEAD OPTIONS }',
    // A path inside the Host header would select the route, while pods would get a different path.
    'http-request set-var(txn.host) req.hdr(host),host_only,lower,rtrim(.),field(1,/)',
    ...challengeLines(),
    ...portVariables(site, environment),
    ...clientLines(site.options, doors, hasSelf ? `{ so_id ${SELF_SOCKET_ID} }` : undefined),
    ...sectionChoice(site),
  ];
}
