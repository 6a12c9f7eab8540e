// Reads the annotations of ingress-nginx that most Ingresses have. Pure.

import { formatCidr, parseAddress, parseCidr } from '../../values/cidr.ts';
import { PATH_LIMIT } from './http-routes.ts';
import type {
  BackendProtocol,
  ClientLimits,
  CrossOrigin,
  RouteSettings,
} from './route-settings.ts';
import { NGINX_PREFIX, unsupportedGuards } from './unsupported-restrictions.ts';

export interface AnnotatedSettings {
  /** The settings for all routes of the Ingress. */
  readonly settings: RouteSettings;
  /** The rewritten path. Paths are then regular expressions, and `$1` is the first capture group. */
  readonly rewriteTarget?: string;
  /** Whether paths are regular expressions. */
  readonly hasPatterns: boolean;
  /** A canary is meant to get only a part of another Ingress's requests. */
  readonly isCanary: boolean;
  /** Messages about annotations that have no effect, with the reason. */
  readonly idle: readonly string[];
  /** Access restrictions that are not implemented. If there are any, the routes deny all requests. */
  readonly missingGuards: readonly string[];
}

/** Annotations that restrict access. Ignoring an invalid value would serve more than the owner intends. */
const RESTRICTIONS =
  /-source-range$|^(permanent|temporal)-redirect$|^rewrite-target$|^limit-(rps|rpm|connections)$/;
/** These annotations only qualify another annotation that is read. */
const WITH_OTHERS = /^auth-/;

const PROTOCOLS: Readonly<Record<string, BackendProtocol>> = {
  HTTP: 'http',
  AUTO_HTTP: 'http',
  HTTPS: 'https',
  GRPC: 'h2c',
  GRPCS: 'h2',
};

const NGINX_BODY_LIMIT_BYTES = 1 << 20;
const NGINX_BURST = 5;
/** The maximum burst. Rate counters last twice this many minutes, and HAProxy's timers overflow at 2^31 ms. */
const BURST_LIMIT = 17_895;
const REDIRECT_CODES: readonly string[] = ['301', '302', '303', '307', '308'];

const UNITS: Readonly<Record<string, number>> = { '': 1, k: 1 << 10, m: 1 << 20, g: 1 << 30 };

/** The CORS defaults of nginx, for an Ingress that only enables CORS. */
const OPEN_TO_ALL = {
  origins: ['*'],
  methods: 'GET, PUT, POST, DELETE, PATCH, OPTIONS',
  headers:
    'DNT,Keep-Alive,User-Agent,X-Requested-With,If-Modified-Since,Cache-Control,Content-Type,Range,Authorization',
  withCredentials: true,
  maxAgeSeconds: 1_728_000,
} as const satisfies CrossOrigin;

/** Stored objects never change, so each is parsed once. */
const cache = new WeakMap<object, AnnotatedSettings>();

export function readAnnotations(
  annotations: Readonly<Record<string, string>> = {},
): AnnotatedSettings {
  const found = cache.get(annotations) ?? parseAnnotations(annotations);
  cache.set(annotations, found);
  return found;
}

function parseAnnotations(annotations: Readonly<Record<string, string>>): AnnotatedSettings {
  const given = new Map(
    Object.entries(annotations)
      .filter(([name]) => name.startsWith(NGINX_PREFIX))
      .map(([name, value]) => [name.slice(NGINX_PREFIX.length), value.trim().replace(/\s+/g, ' ')]),
  );
  const idle: string[] = [];
  const reader = createReader(given, idle);
  const { text, flag, count, list, path } = reader;
  const redirect = redirectOf(reader);
  const protocol = text('backend-protocol', (value) => PROTOCOLS[value.toUpperCase()]);
  const bodyLimitBytes =
    text('proxy-body-size', bytesOf) ??
    (reader.invalid.has('proxy-body-size') ? NGINX_BODY_LIMIT_BYTES : undefined);
  const connectSeconds = count('proxy-connect-timeout');
  const silences = [count('proxy-read-timeout'), count('proxy-send-timeout')];
  const answerSeconds = Math.max(...silences.map((seconds) => seconds ?? 0));
  const allowed = [...list('whitelist-source-range'), ...list('allowlist-source-range')];
  const refused = text('denylist-source-range', itemsOf) ?? [];
  const invalidRanges = [...allowed, ...refused].filter((range) => rangeOf(range).length === 0);
  const crossOrigin = flag('enable-cors') === true ? crossOriginOf(reader) : undefined;
  const cookie = cookieOf(reader);
  const home = path('app-root');
  const rewriteTarget = path('rewrite-target');
  const hasPatterns = flag('use-regex') === true || /\$\d/.test(rewriteTarget ?? '');
  const clientLimits = clientLimitsOf(reader);
  /** An invalid value counts as true, which is the more restrictive choice. */
  const isSet = (name: string): boolean => flag(name) ?? reader.invalid.has(name);
  const isCanary = isSet('canary');
  const forcesTls = [
    isSet('force-ssl-redirect'),
    /^true$/i.test(given.get('ssl-passthrough') ?? ''),
    /^(false|f|0)$/i.test(annotations['kubernetes.io/ingress.allow-http']?.trim() ?? ''),
  ].includes(true);
  const allowsHttp = flag('ssl-redirect') === false;
  const isTlsOnly = forcesTls ? true : allowsHttp ? false : undefined;
  const missingGuards = [
    ...unsupportedGuards(annotations),
    ...[...reader.invalid]
      .filter((name) => RESTRICTIONS.test(name))
      .map((name) => `invalid ${name}`),
    ...(invalidRanges.length > 0 ? [`invalid source ranges (${invalidRanges.join(', ')})`] : []),
  ];
  idle.push(
    ...reader
      .left()
      .filter((name) => !missingGuards.includes(name))
      .filter((name) => !(missingGuards.length > 0 && WITH_OTHERS.test(name)))
      .filter((name) => !(isCanary && name.startsWith('canary-')))
      .map((name) => `${name} is not supported`),
  );
  return {
    settings: {
      ...(redirect !== undefined && { redirect }),
      ...(home !== undefined && { home }),
      ...(crossOrigin !== undefined && { crossOrigin }),
      ...(cookie !== undefined && { cookie }),
      ...(protocol !== undefined && protocol !== 'http' && { protocol }),
      ...(bodyLimitBytes !== undefined && bodyLimitBytes > 0 && { bodyLimitBytes }),
      ...(connectSeconds !== undefined && { connectSeconds }),
      ...(answerSeconds > 0 && { answerSeconds }),
      ...(allowed.length > 0 && { sources: allowed.flatMap(rangeOf) }),
      ...(refused.length > 0 && { refusedSources: refused.flatMap(rangeOf) }),
      ...(clientLimits !== undefined && { clientLimits }),
      ...(isTlsOnly !== undefined && { isTlsOnly }),
      ...(missingGuards.length > 0 && { answer: 503 }),
    },
    ...(rewriteTarget !== undefined && { rewriteTarget }),
    hasPatterns,
    isCanary,
    idle,
    missingGuards,
  };
}

interface Reader {
  /** Reads an annotation; undefined if it is absent or invalid. An invalid annotation is reported. */
  readonly text: <T>(name: string, read: (value: string) => T | undefined) => T | undefined;
  readonly flag: (name: string) => boolean | undefined;
  readonly count: (name: string) => number | undefined;
  readonly list: (name: string) => readonly string[];
  readonly path: (name: string) => string | undefined;
  /** The names of the annotations that were not read. */
  readonly left: () => readonly string[];
  /** The names that were read and have a value that is not understood. */
  readonly invalid: ReadonlySet<string>;
}

function createReader(given: ReadonlyMap<string, string>, idle: string[]): Reader {
  const read = new Set<string>();
  const invalid = new Set<string>();
  const text: Reader['text'] = (name, parse) => {
    read.add(name);
    const value = given.get(name);
    if (value === undefined) return undefined;
    // A line break would be the end of a line in the proxy's configuration.
    const parsed = isPrintable(value) ? parse(value) : undefined;
    if (parsed === undefined) idle.push(`${name} is invalid: ${JSON.stringify(value)}`);
    if (parsed === undefined && value !== '') invalid.add(name);
    return parsed;
  };
  return {
    text,
    invalid,
    flag: (name) =>
      text(name, (value) =>
        /^(true|false|[tf01])$/i.test(value) ? /^[t1]/i.test(value) : undefined,
      ),
    count: (name) =>
      text(name, (value) => (/^\d{1,6}s?$/.test(value) ? parseInt(value) : undefined)),
    list: (name) =>
      text(name, (value) => {
        const items = itemsOf(value);
        // A value with only separators is invalid: an empty list would mean no restriction.
        return items.length === 0 && value !== '' ? undefined : items;
      }) ?? [],
    path: (name) =>
      text(name, (value) =>
        value.length <= PATH_LIMIT && /^\/[^?\s]*$/.test(value) ? value : undefined,
      ),
    left: () => [...given.keys()].filter((name) => !read.has(name)),
  };
}

/** Commas, spaces and line breaks all separate the items of a list. */
const itemsOf = (value: string): readonly string[] =>
  value.split(/[\s,]+/).filter((item) => item !== '');

const isPrintable = (value: string): boolean => !/\p{Cc}/u.test(value);

/** The normalised CIDR for a range or a single address; empty if the text is neither. */
function rangeOf(text: string): readonly string[] {
  const range = parseCidr(text);
  if (range !== undefined) return [formatCidr(range)];
  const address = parseAddress(text);
  return address === undefined ? [] : [address.toString()];
}

function bytesOf(value: string): number | undefined {
  const [, digits, unit] = /^(\d{1,9})([kmg]?)i?b?$/i.exec(value) ?? [];
  return digits === undefined ? undefined : Number(digits) * UNITS[unit!.toLowerCase()]!;
}

function redirectOf({ text }: Reader): RouteSettings['redirect'] {
  const url = (value: string): string | undefined =>
    /^(https?:\/\/|\/)\S*$/.test(value) ? value : undefined;
  const [lasting, passing] = [text('permanent-redirect', url), text('temporal-redirect', url)];
  const code = (value: string): number | undefined =>
    REDIRECT_CODES.includes(value) ? Number(value) : undefined;
  const status = text('permanent-redirect-code', code) ?? 301;
  const other = text('temporal-redirect-code', code) ?? 302;
  if (passing !== undefined) return { url: passing, status: other };
  return lasting === undefined ? undefined : { url: lasting, status };
}

/** Reads the CORS annotations. Returns undefined if any value is invalid, because the default would allow more. */
function crossOriginOf({ text, flag, count, list, invalid }: Reader): CrossOrigin | undefined {
  const words = (value: string): string | undefined =>
    /^[\w*,\s-]+$/.test(value) ? itemsOf(value).join(', ') || undefined : undefined;
  const origins = list('cors-allow-origin');
  const exposed = text('cors-expose-headers', words);
  const crossOrigin = {
    origins: origins.length > 0 ? origins : OPEN_TO_ALL.origins,
    methods: text('cors-allow-methods', words) ?? OPEN_TO_ALL.methods,
    headers: text('cors-allow-headers', words) ?? OPEN_TO_ALL.headers,
    ...(exposed !== undefined && { exposed }),
    withCredentials: flag('cors-allow-credentials') ?? OPEN_TO_ALL.withCredentials,
    maxAgeSeconds: count('cors-max-age') ?? OPEN_TO_ALL.maxAgeSeconds,
  };
  return [...invalid].some((name) => name.startsWith('cors-allow-')) ? undefined : crossOrigin;
}

function clientLimitsOf({ count, list }: Reader): ClientLimits | undefined {
  const limits = {
    perSecond: count('limit-rps') ?? 0,
    perMinute: count('limit-rpm') ?? 0,
    connections: count('limit-connections') ?? 0,
  };
  const burst = Math.min(count('limit-burst-multiplier') || NGINX_BURST, BURST_LIMIT);
  const exemptSources = [...list('limit-whitelist'), ...list('limit-allowlist')].flatMap(rangeOf);
  return Object.values(limits).some(Boolean) ? { ...limits, burst, exemptSources } : undefined;
}

function cookieOf({ text }: Reader): string | undefined {
  const kind = text('affinity', (value) => (value === 'cookie' ? value : undefined));
  const name = text('session-cookie-name', (value) =>
    /^[\w.-]{1,64}$/.test(value) ? value : undefined,
  );
  return kind === undefined ? undefined : (name ?? 'INGRESSCOOKIE');
}
