// Renders a route as HAProxy configuration lines. All user input is quoted, so that it stays a single token. Pure.

import type { HttpRoute, RequestCondition } from '../../objects/ingress/http-routes.ts';
import { escapePattern } from '../../objects/ingress/nginx/header-annotations.ts';
import { variablesIn } from '../../objects/ingress/nginx/variables.ts';
import type {
  AffinityCookie,
  ClientLimits,
  CrossOrigin,
  RouteSettings,
} from '../../objects/ingress/route-settings.ts';
import { authLines, certificateLines, sourceCheckLines } from './access-lines.ts';
import {
  digest,
  formatterOf,
  IS_HTTPS,
  literal,
  mapFile,
  patternWord,
  pemFile,
  quoted,
  sourceLines,
} from './proxy-text.ts';
import { captureLines, redirectLines, responseHeaderLines, rewriteLines } from './rewrite-lines.ts';

/** The regular expressions by which a route is chosen. */
export const patternsOf = ({ path, conditions = [] }: HttpRoute): readonly string[] => [
  ...(path.type === 'regex' ? [`^${path.path}`] : []),
  ...conditions.flatMap(({ isPattern, value }) => (isPattern ? [value] : [])),
];

/** The argument of a sample fetch, which HAProxy unquotes a second time. */
const argument = (text: string): string => `"${text.replace(/["\\]/g, String.raw`\$&`)}"`;

/** An HAProxy configuration line has at most 64 words, and a condition has up to seven. */
const CONDITIONS_PER_LINE = 6;

/**
 * The rules that route a site's requests to a section; `txn.place` is `txn.path` with a trailing slash. The ACLs are
 * anonymous, because HAProxy needs quadratic time to load named ACLs.
 */
export function choiceLines(
  { path, conditions = [] }: HttpRoute,
  site: string,
  section: string,
): readonly string[] {
  const tests = conditions.map((condition) => `{ ${otherCondition(condition, section)} }`);
  const isHost = `{ var(txn.site) -m str ${quoted(site)} }`;
  const lines: string[] = [];
  const variables: string[] = [];
  // Conditions that do not fit on the line are evaluated first, into a variable. The last condition stays on the line,
  // because it may be random.
  while (variables.length + tests.length > CONDITIONS_PER_LINE && tests.length > 1) {
    const some = tests.splice(0, Math.min(CONDITIONS_PER_LINE, tests.length - 1)).join(' ');
    const name = `txn.is_${digest(some)}`;
    lines.push(`http-request set-var(${name}) bool(1) if ${isHost} ${some}`);
    variables.push(`{ var(${name}) -m found }`);
  }
  const all = [isHost, pathCondition(path), ...variables, ...tests];
  return [...lines, `use_backend ${section} if ${all.join(' ')}`];
}

function pathCondition({ type, path }: HttpRoute['path']): string {
  switch (type) {
    case 'exact':
      return `{ var(txn.path) -m str ${quoted(path)} }`;
    case 'prefix':
      return `{ var(txn.place) -m beg ${quoted(path.endsWith('/') ? path : `${path}/`)} }`;
    case 'regex':
      return `{ var(txn.path) -m reg -i ${patternWord(`^${path}`)} }`;
  }
}

function otherCondition(
  { type, name, value, isPattern }: RequestCondition,
  section: string,
): string {
  if (type === 'ready') return `nbsrv(${section}) gt 0`;
  if (type === 'share') {
    const [part, whole] = value.split('/');
    return `rand(${whole}) lt ${part}`;
  }
  const what = {
    method: 'method',
    header: quoted(`req.fhdr(${argument(name)})`),
    cookie: quoted(`req.cook(${argument(name)})`),
    query: quoted(`url_param(${argument(name)}),url_dec`),
  };
  if (isPattern) return `${what[type]} -m reg ${patternWord(value)}`;
  // Even in quotes, a lone `}` would end the condition.
  if (value === '}') return `${what[type]} -m reg ${quoted('^[}]$')}`;
  // A value that starts with `-` would otherwise be read as an option.
  const start = value.startsWith('-') ? '-- ' : '';
  return `${what[type]} -m str ${start}${quoted(value)}`;
}

/**
 * The configuration lines for a route's settings, in the order in which they take effect. `authSection` is the HAProxy
 * backend of its authentication server.
 */
export function sectionLines(settings: RouteSettings, authSection = ''): readonly string[] {
  const { answer, crossOrigin, clientLimits, clientCertificates, hashKey } = settings;
  if (answer !== undefined) return [`http-request return status ${answer}`];
  const format = formatterOf(settings.constants);
  const variables = variablesIn(settings);
  const needsUser = settings.basicAuth !== undefined || variables.includes('remote_user');
  return [
    ...balancingLines(settings),
    ...(needsUser ? ['http-request set-var(txn.user) http_auth_user'] : []),
    ...captureLines(settings.capturePattern, variables),
    ...responseHeaderLines(settings.responseHeaders ?? [], format),
    ...sourceCheckLines(settings),
    ...tlsLines(settings),
    ...(clientCertificates === undefined ? [] : certificateLines(clientCertificates, format)),
    ...(clientLimits === undefined ? [] : limitLines(clientLimits)),
    ...transferLines(settings),
    ...redirectLines(settings, format),
    ...(crossOrigin === undefined ? [] : crossOriginLines(crossOrigin)),
    ...authLines(settings, authSection, format),
    ...(hashKey === undefined ? [] : [`http-request set-var-fmt(txn.key) ${format(hashKey)}`]),
    ...rewriteLines(settings, format),
  ];
}

/** A section with this line gives each server an id that depends only on its address. */
export const HASHING = 'hash-type consistent';

function balancingLines(settings: RouteSettings): readonly string[] {
  const { cookie, hashKey, prefersIdlePods, retries, retryConditions } = settings;
  const { connectSeconds, answerSeconds } = settings;
  return [
    ...(hashKey === undefined ? [] : ['balance hash var(txn.key)', HASHING]),
    ...(hashKey === undefined && prefersIdlePods === true ? ['balance leastconn'] : []),
    ...(cookie === undefined ? [] : cookieLines(cookie)),
    ...(retries === undefined ? [] : [`retries ${retries}`]),
    ...(retryConditions === undefined ? [] : [`retry-on ${retryConditions}`]),
    ...(connectSeconds === undefined ? [] : [`timeout connect ${timeoutMs(connectSeconds)}ms`]),
    ...(answerSeconds === undefined
      ? []
      : ['server', 'tunnel'].map((what) => `timeout ${what} ${timeoutMs(answerSeconds)}ms`)),
  ];
}

function cookieLines(cookie: AffinityCookie): readonly string[] {
  const { name, path = '/', domain, sameSite, maxAgeSeconds, isSecure, canaryChoice } = cookie;
  const attributes = [
    `; Path=${path.replace(/[^!-~]|[;\\]/gu, (one) => Buffer.from(one).toString('hex').toUpperCase().replace(/../g, '%$&'))}`,
    domain === undefined ? '' : `; Domain=${domain}`,
    maxAgeSeconds === undefined ? '' : `; Max-Age=${maxAgeSeconds}`,
    sameSite === undefined ? '' : `; SameSite=${sameSite}`,
    '; HttpOnly',
  ].join('');
  const own = quoted(`^(${escapePattern(name)}(?:-canary)?=[^;]*).*`);
  const complete = (more: string): string =>
    `http-after-response replace-header Set-Cookie ${own} ${literal(`\\1${attributes}${more}`)}`;
  return [
    `cookie ${name} insert indirect nocache dynamic`,
    'dynamic-cookie-key skein',
    ...(canaryChoice === undefined
      ? []
      : [
          `http-after-response add-header Set-Cookie ${name}-canary=${canaryChoice} if { res.cook(${name}) -m found }`,
        ]),
    ...(isSecure === true
      ? [complete('; Secure')]
      : [`${complete('; Secure')} if ${IS_HTTPS}`, `${complete('')} if !${IS_HTTPS}`]),
  ];
}

/** Limits on the size of a request's body and on the time of a transfer. They do not apply to WebSockets. */
function transferLines({ bodyLimitBytes, totalSeconds }: RouteSettings): readonly string[] {
  if (bodyLimitBytes === undefined && totalSeconds === undefined) return [];
  const has = (header: string): string => `{ req.hdr(${header}) -m found }`;
  return [
    'filter lua.skein_limits',
    // With a filter, HAProxy would otherwise let the kernel hold back the small messages of a stream.
    'option http-no-delay',
    String.raw`http-error status 400 content-type text/plain string "The request is invalid, too large or too slow.\n"`,
    ...[413, 504].map(
      (status) =>
        `http-after-response set-status ${status} if { var(txn.aborted) -m int ${status} }`,
    ),
    ...(totalSeconds === undefined
      ? []
      : [
          `http-request set-var(txn.time_limit) int(${timeoutMs(totalSeconds)}) if !${has('upgrade')}`,
        ]),
    ...(bodyLimitBytes === undefined
      ? []
      : [
          `http-request deny deny_status 413 if { req.body_size gt ${bodyLimitBytes} }`,
          `http-request set-var(txn.body_limit) int(${bodyLimitBytes}) if ${has('transfer-encoding')} || !${has('content-length')} !${has('upgrade')}`,
        ]),
  ];
}

function tlsLines(settings: RouteSettings): readonly string[] {
  const { isTlsOnly, isTlsByHost, tlsRedirectStatus = 308 } = settings;
  const redirect = `http-request redirect location https://%[var(txn.host)]%[var(txn.tls)]%[pathq] code ${tlsRedirectStatus} if !${IS_HTTPS}`;
  if (isTlsOnly === true) return [redirect];
  if (isTlsByHost !== true) return [];
  const isListed = `map_str(${mapFile('secured')}) -m found`;
  return [
    `acl secured var(txn.host),${isListed}`,
    `acl secured var(txn.host),regsub(^[^.]+,*),${isListed}`,
    `${redirect} secured`,
  ];
}

/** Counts only the requests that pass, over `burst` seconds (gpc0) and `burst` minutes (gpc1). */
function limitLines(limits: ClientLimits): readonly string[] {
  const { perSecond, perMinute, connections, burst, exemptSources } = limits;
  const refuse = (counter: string, most: number, status = limits.rateStatus): readonly string[] =>
    most === 0 ? [] : [`http-request return status ${status ?? 503} if { ${counter} ${most} }`];
  return [
    `stick-table type ipv6 size 100k expire ${2 * burst}m store conn_cur,gpc0_rate(${burst}s),gpc1_rate(${burst}m)`,
    ...sourceLines('exempt', exemptSources),
    `http-request track-sc0 src${exemptSources.length === 0 ? '' : ' if !exempt'}`,
    ...refuse('sc0_conn_cur gt', connections, limits.connectionStatus ?? 503),
    ...refuse('sc0_gpc0_rate ge', perSecond * burst),
    ...refuse('sc0_gpc1_rate ge', perMinute * burst),
    'http-request sc-inc-gpc0(0)',
    'http-request sc-inc-gpc1(0)',
  ];
}

/** HAProxy rejects a configuration with a timeout of more than 24.8 days. */
const TIMEOUT_LIMIT_MS = 24 * 86_400_000;

const timeoutMs = (seconds: number): number =>
  Math.min(Math.ceil(seconds * 1_000), TIMEOUT_LIMIT_MS);

/**
 * The options after a server's address. As with other Ingress controllers, its certificate is verified only on request.
 */
export function serverWords(settings: RouteSettings, externalHost?: string): string {
  const { protocol = 'http', backendTls = {} } = settings;
  if (protocol === 'http' || protocol === 'h2c') return protocol === 'http' ? '' : ' proto h2';
  const {
    authority,
    pem,
    name = externalHost,
    sendsName = externalHost !== undefined,
  } = backendTls;
  return [
    authority === undefined
      ? ' ssl verify none'
      : ` ssl verify required ca-file ${pemFile(authority)}`,
    authority === undefined || name === undefined ? '' : ` verifyhost ${quoted(name)}`,
    pem === undefined ? '' : ` crt ${pemFile(pem)}`,
    sendsName && name !== undefined ? ` sni ${quoted(`str(${name})`)}` : '',
    protocol === 'h2' ? ' alpn h2' : '',
  ].join('');
}

function crossOriginLines(wanted: CrossOrigin): readonly string[] {
  const { origins, methods, headers, exposed, withCredentials, maxAgeSeconds } = wanted;
  const isOpen = origins.includes('*');
  const star = String.raw`\*`;
  const pattern = origins
    .map((one) => {
      const text = escapePattern(one);
      return text === star + star
        ? '.+'
        : text.replaceAll(star + star, '[^/]+').replaceAll(star, '[^./]+');
    })
    .join('|');
  const responseHeaders: readonly (readonly [string, string])[] = [
    ['Access-Control-Allow-Origin', isOpen ? quoted('*') : quoted('%[var(txn.origin)]')],
    ...(withCredentials ? [['Access-Control-Allow-Credentials', 'true'] as const] : []),
    ...(exposed === undefined
      ? []
      : [['Access-Control-Expose-Headers', literal(exposed)] as const]),
    ...(isOpen ? [] : [['Vary', 'Origin'] as const]),
  ];
  /** Browsers do not accept `*` for requests with credentials. */
  const granted = (what: 'Method' | 'Headers', names: string): string =>
    names === '*' && withCredentials
      ? quoted(`%[req.fhdr(Access-Control-Request-${what})]`)
      : literal(names);
  const before: readonly (readonly [string, string])[] = [
    ...(methods === undefined
      ? []
      : [['Access-Control-Allow-Methods', granted('Method', methods)] as const]),
    ...(headers === undefined
      ? []
      : [['Access-Control-Allow-Headers', granted('Headers', headers)] as const]),
    ['Access-Control-Max-Age', String(maxAgeSeconds)],
  ];
  const args = before.map(([name, value]) => `hdr ${name} ${value}`).join(' ');
  return [
    'http-request set-var(txn.origin) req.hdr(Origin)',
    `acl may-read var(txn.origin) -m ${isOpen ? 'found' : `reg -i ${patternWord(`^(${pattern})$`)}`}`,
    `http-request return status 204 ${args} if METH_OPTIONS may-read`,
    // The proxy itself answers CORS preflight requests. If they reached the pods, the pods might allow the request.
    'http-request return status 204 if METH_OPTIONS { req.hdr(Access-Control-Request-Method) -m found }',
    ...responseHeaders.map(([name, value]) =>
      name === 'Vary'
        ? `http-after-response add-header ${name} ${value}`
        : `http-after-response set-header ${name} ${value} if may-read`,
    ),
  ];
}
