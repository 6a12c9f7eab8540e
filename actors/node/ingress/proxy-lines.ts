// Renders a route as HAProxy configuration lines. All user input is quoted, so that it stays a single token. Pure.

import { createHash } from 'node:crypto';
import type { HttpRoute, RequestCondition } from '../../objects/ingress/http-routes.ts';
import type {
  ClientLimits,
  CrossOrigin,
  HeaderChange,
  PathChange,
  Redirect,
  RouteSettings,
} from '../../objects/ingress/route-settings.ts';

/** Quotes any text as one token on one line. */
export const quoted = (text: string): string =>
  `'${text
    .replaceAll("'", String.raw`'\''`)
    .replaceAll('\n', String.raw`'\n'`)
    .replaceAll('\r', String.raw`'\r'`)
    .replaceAll('\0', '\uFFFD')}'`;

/** A match that takes more steps fails. Without a limit, a few expressions could stall HAProxy until its watchdog ends it. */
const MATCH_STEPS_LIMIT = 100_000;

/** A user's regular expression. The empty group stops it from setting its own match limit. */
export const patternWord = (pattern: string): string =>
  quoted(`(*LIMIT_MATCH=${MATCH_STEPS_LIMIT})(?:)${pattern}`);

/** The regular expressions by which a route is chosen. */
export const patternsOf = ({ path, conditions = [] }: HttpRoute): readonly string[] => [
  ...(path.type === 'regex' ? [`^${path.path}`] : []),
  ...conditions.flatMap(({ isPattern, value }) => (isPattern ? [value] : [])),
];

/** The argument of a sample fetch, which HAProxy unquotes a second time. */
const argument = (text: string): string => `"${text.replace(/["\\]/g, String.raw`\$&`)}"`;

/** Like `quoted`, for arguments in which HAProxy would read `%` as the start of an expression. */
const literal = (text: string): string => quoted(text.replaceAll('%', '%%'));

const escaped = (text: string): string => text.replace(/[.*+?^${}()|[\]\\]/g, String.raw`\$&`);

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
  const tests = conditions.map((condition) => `{ ${otherCondition(condition)} }`);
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

export const mapFile = (name: string): string => `${name}.map`;

/** A short hash of a text, for use in names. */
export const digest = (text: string): string =>
  createHash('sha256').update(text).digest('hex').slice(0, 12);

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

function otherCondition({ type, name, value, isPattern }: RequestCondition): string {
  if (type === 'share') {
    const [part, whole] = value.split('/');
    return `rand(${whole}) lt ${part}`;
  }
  const what = {
    method: 'method',
    header: quoted(`req.fhdr(${argument(name)})`),
    query: quoted(`url_param(${argument(name)}),url_dec`),
  };
  if (isPattern) return `${what[type]} -m reg ${patternWord(value)}`;
  // Even in quotes, a lone `}` would end the condition.
  if (value === '}') return `${what[type]} -m reg ${quoted('^[}]$')}`;
  // A value that starts with `-` would otherwise be read as an option.
  const start = value.startsWith('-') ? '-- ' : '';
  return `${what[type]} -m str ${start}${quoted(value)}`;
}

/** The configuration lines for a route's settings, in the order in which they take effect. */
export function sectionLines(settings: RouteSettings): readonly string[] {
  const { sources = [], refusedSources = [], bodyLimitBytes, connectSeconds } = settings;
  const { answerSeconds, redirect, home, rewrite, host, crossOrigin, cookie } = settings;
  const { requestHeaders = [], responseHeaders = [], answer } = settings;
  return [
    ...(cookie === undefined
      ? []
      : [`cookie ${cookie} insert indirect nocache httponly dynamic`, 'dynamic-cookie-key skein']),
    ...(connectSeconds === undefined ? [] : [`timeout connect ${connectSeconds}s`]),
    ...(answerSeconds === undefined ? [] : timeoutLines(Math.ceil(answerSeconds * 1_000))),
    ...(answer === undefined ? [] : [`http-request return status ${answer}`]),
    ...sourceLines('allowed', sources),
    ...(sources.length === 0 ? [] : ['http-request deny if !allowed']),
    ...sourceLines('refused', refusedSources),
    ...(refusedSources.length === 0 ? [] : ['http-request deny if refused']),
    ...tlsLines(settings),
    ...(settings.clientLimits === undefined ? [] : limitLines(settings.clientLimits)),
    ...(bodyLimitBytes === undefined
      ? []
      : [`http-request deny deny_status 413 if { req.body_size gt ${bodyLimitBytes} }`]),
    ...(home === undefined
      ? []
      : [`http-request redirect location ${literal(home)} code 302 if { path / }`]),
    ...(redirect === undefined ? [] : redirectLines(redirect)),
    ...(crossOrigin === undefined ? [] : crossOriginLines(crossOrigin)),
    ...requestHeaders.map((change) => `http-request ${headerWords(change)}`),
    ...responseHeaders.map((change) => `http-response ${headerWords(change)}`),
    ...(rewrite === undefined ? [] : [pathLine(rewrite)]),
    ...(host === undefined ? [] : [`http-request set-header Host ${literal(host)}`]),
  ];
}

function tlsLines({ isTlsOnly, isTlsByHost }: RouteSettings): readonly string[] {
  const redirect =
    'http-request redirect location https://%[var(txn.host)]%[var(txn.tls)]%[pathq] code 308 if !{ ssl_fc }';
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
  const refuse = (counter: string, most: number): readonly string[] =>
    most === 0 ? [] : [`http-request deny deny_status 503 if { ${counter} ${most} }`];
  return [
    `stick-table type ipv6 size 100k expire ${2 * burst}m store conn_cur,gpc0_rate(${burst}s),gpc1_rate(${burst}m)`,
    ...sourceLines('exempt', exemptSources),
    `http-request track-sc0 src${exemptSources.length === 0 ? '' : ' if !exempt'}`,
    ...refuse('sc0_conn_cur gt', connections),
    ...refuse('sc0_gpc0_rate ge', perSecond * burst),
    ...refuse('sc0_gpc1_rate ge', perMinute * burst),
    'http-request sc-inc-gpc0(0)',
    'http-request sc-inc-gpc1(0)',
  ];
}

/** HAProxy rejects a configuration with a timeout of more than 24.8 days. */
const TIMEOUT_LIMIT_MS = 24 * 86_400_000;

const timeoutLines = (ms: number): readonly string[] =>
  ['server', 'tunnel'].map((what) => `timeout ${what} ${Math.min(ms, TIMEOUT_LIMIT_MS)}ms`);

/**
 * An HAProxy configuration line has at most 64 words. ACL lines with the same name are ORed, so long lists are split.
 */
const RANGES_LIMIT = 50;

const sourceLines = (name: string, ranges: readonly string[]): readonly string[] =>
  Array.from({ length: Math.ceil(ranges.length / RANGES_LIMIT) }, (_, i) => {
    const some = ranges.slice(i * RANGES_LIMIT, (i + 1) * RANGES_LIMIT);
    return `acl ${name} src ${some.join(' ')}`;
  });

/** The options after a server's address. Its certificate is not verified, as with other Ingress controllers. */
export function serverWords({ protocol = 'http' }: RouteSettings): string {
  const args = {
    http: '',
    https: ' ssl verify none',
    h2c: ' proto h2',
    h2: ' ssl verify none alpn h2',
  };
  return args[protocol];
}

function headerWords({ type, name, value = '' }: HeaderChange): string {
  return type === 'remove'
    ? `del-header ${quoted(name)}`
    : `${type}-header ${quoted(name)} ${literal(value)}`;
}

function pathLine(change: PathChange): string {
  switch (change.type) {
    case 'whole':
      return `http-request set-path ${literal(change.to)}`;
    case 'prefix': {
      const [from = '', to = ''] = [change.from, change.to].map((path) => path.replace(/\/+$/, ''));
      return to === ''
        ? `http-request replace-path ${quoted(`^${escaped(from)}/*(.*)`)} ${replacement('/$1')}`
        : `http-request replace-path ${quoted(`^${escaped(from)}(/.*)?$`)} ${replacement(`${to}$1`)}`;
    }
    case 'pattern':
      return `http-request replace-path ${patternWord(`(?i)^${change.pattern}.*`)} ${replacement(change.to)}`;
  }
}

/** `$1` is written `\1`, and a backslash twice. */
const replacement = (text: string): string =>
  literal(text.replaceAll('\\', '\\\\').replace(/\$(\d)/g, String.raw`\$1`));

/** Parts of the URL that the redirect does not specify are taken from the request. */
function redirectLines({ url, status, scheme, host, port, path }: Redirect): readonly string[] {
  if (url !== undefined) return [`http-request redirect location ${literal(url)} code ${status}`];
  const where = [
    scheme ?? '%[ssl_fc,iif(https,http)]',
    '://',
    host?.replaceAll('%', '%%') ?? '%[var(txn.host)]',
    portText(scheme, port),
    '%[pathq]',
  ].join('');
  return [
    ...(path === undefined ? [] : [pathLine(path)]),
    `http-request redirect location ${quoted(where)} code ${status}`,
  ];
}

/** A scheme's default port is omitted. */
function portText(scheme: string | undefined, port: number | undefined): string {
  if (port === undefined) return scheme === undefined ? '%[var(txn.port)]' : '';
  const isUsual = (scheme === 'http' && port === 80) || (scheme === 'https' && port === 443);
  return isUsual ? '' : `:${port}`;
}

function crossOriginLines(wanted: CrossOrigin): readonly string[] {
  const { origins, methods, headers, exposed, withCredentials, maxAgeSeconds } = wanted;
  const isOpen = origins.includes('*');
  const star = String.raw`\*`;
  const pattern = origins
    .map((one) => {
      const text = escaped(one);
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
  const args = [...responseHeaders, ...before]
    .map(([name, value]) => `hdr ${name} ${value}`)
    .join(' ');
  return [
    'http-request set-var(txn.origin) req.hdr(Origin)',
    `acl may-read var(txn.origin) -m ${isOpen ? 'found' : `reg -i ${patternWord(`^(${pattern})$`)}`}`,
    `http-request return status 204 ${args} if METH_OPTIONS may-read`,
    // The proxy itself answers CORS preflight requests. If they reached the pods, the pods might allow the request.
    'http-request return status 204 if METH_OPTIONS { req.hdr(Access-Control-Request-Method) -m found }',
    ...responseHeaders.map(([name, value]) =>
      name === 'Vary'
        ? `http-response add-header ${name} ${value}`
        : `http-response set-header ${name} ${value} if may-read`,
    ),
  ];
}
