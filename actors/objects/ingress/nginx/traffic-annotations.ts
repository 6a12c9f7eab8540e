// Reads the annotations for redirects, CORS, limits, affinity, retries and canaries. Pure.

import { PATH_LIMIT } from '../http-routes.ts';
import type {
  BackendProtocol,
  ClientLimits,
  CrossOrigin,
  RewriteTarget,
  RouteSettings,
} from '../route-settings.ts';
import { LOCATION } from './auth-annotations.ts';
import { bytesOf, definedOnly, HEADER_NAME, itemsOf, type ValueReader } from './value-reader.ts';
import { parseTemplate } from './variables.ts';

const PROTOCOLS: ReadonlyMap<string, BackendProtocol> = new Map([
  ['HTTP', 'http'],
  ['AUTO_HTTP', 'http'],
  ['HTTPS', 'https'],
  ['GRPC', 'h2c'],
  ['GRPCS', 'h2'],
]);

const NGINX_BODY_LIMIT_BYTES = 1 << 20;
const NGINX_BURST = 5;
/** The maximum burst. Rate counters last twice this many minutes, and HAProxy's timers overflow at 2^31 ms. */
const BURST_LIMIT = 17_895;
const RATE_LIMIT = 999_999;
const TRIES_LIMIT = 10;
const COOKIE_NAME = /^[\w.-]{1,64}$/;

/** The CORS defaults of nginx, for an Ingress that only enables CORS. */
const OPEN_TO_ALL = {
  origins: ['*'],
  methods: 'GET, PUT, POST, DELETE, PATCH, OPTIONS',
  headers:
    'DNT,Keep-Alive,User-Agent,X-Requested-With,If-Modified-Since,Cache-Control,Content-Type,Range,Authorization',
  withCredentials: true,
  maxAgeSeconds: 1_728_000,
} as const satisfies CrossOrigin;

export const redirectStatus = (reader: ValueReader, name: string): number | undefined =>
  Number(reader.matching(name, /^30[12378]$/)) || undefined;

function redirectOf(reader: ValueReader): RouteSettings['redirect'] {
  const [permanent, temporal] = ['permanent', 'temporal'].map((kind, i) => {
    const url = reader.template(`${kind}-redirect`, LOCATION);
    const status = redirectStatus(reader, `${kind}-redirect-code`) ?? 301 + i;
    return url === undefined ? undefined : { url, status };
  });
  return temporal ?? permanent;
}

/** As in nginx, a target with a scheme redirects, and a `?` at its end drops the request's query. */
function targetOf(text: string): RewriteTarget | undefined {
  const url = parseTemplate(text.replace(/\?$/, ''));
  if (url === undefined || text.length > PATH_LIMIT || !LOCATION.test(text)) return undefined;
  return {
    url,
    isRedirect: /^(https?:\/\/|\$scheme)/.test(text),
    keepsQuery: !text.endsWith('?') && !/\$\{?request_uri/.test(text),
  };
}

/** Returns undefined if any value is invalid, because the default would allow more. */
function crossOriginOf({ text, flag, count, list, invalid }: ValueReader): CrossOrigin | undefined {
  if (flag('enable-cors') !== true) return undefined;
  const words = (value: string): string | undefined =>
    /^[\w*,\s-]+$/.test(value) ? itemsOf(value).join(', ') || undefined : undefined;
  // `$http_origin` is the usual way to allow every origin together with credentials.
  const origins = list('cors-allow-origin').map((one) => (one === '$http_origin' ? '**' : one));
  const crossOrigin = {
    origins: origins.length > 0 ? origins : OPEN_TO_ALL.origins,
    methods: text('cors-allow-methods', words) ?? OPEN_TO_ALL.methods,
    headers: text('cors-allow-headers', words) ?? OPEN_TO_ALL.headers,
    ...definedOnly({ exposed: text('cors-expose-headers', words) }),
    withCredentials: flag('cors-allow-credentials') ?? OPEN_TO_ALL.withCredentials,
    maxAgeSeconds: count('cors-max-age') ?? OPEN_TO_ALL.maxAgeSeconds,
  };
  const isInvalid = [...invalid.keys()].some((name) => name.startsWith('cors-allow-'));
  return isInvalid ? undefined : crossOrigin;
}

function clientLimitsOf({ count, ranges, matching }: ValueReader): ClientLimits | undefined {
  const limit = (name: string): number => Math.min(count(name) ?? 0, RATE_LIMIT);
  const limits = {
    perSecond: limit('limit-rps'),
    perMinute: limit('limit-rpm'),
    connections: limit('limit-connections'),
  };
  const burst = Math.min(count('limit-burst-multiplier') || NGINX_BURST, BURST_LIMIT);
  const exemptSources = [...ranges('limit-whitelist'), ...ranges('limit-allowlist')];
  const status = (kind: string): number | undefined =>
    Number(matching(`zone:limit-${kind}-status-code`, /^[45]\d\d$/)) || undefined;
  const statuses = definedOnly({ rateStatus: status('req'), connectionStatus: status('conn') });
  const isLimited = Object.values(limits).some(Boolean);
  return isLimited ? { ...limits, burst, exemptSources, ...statuses } : undefined;
}

/** The settings that choose a pod. A canary has its own. */
export function balancingSettings(reader: ValueReader): RouteSettings {
  const { matching, count, flag, template } = reader;
  const algorithm = matching('load-balance', /^(round_robin|ewma)$/);
  const balancing = definedOnly({
    hashKey: template('upstream-hash-by'),
    prefersIdlePods: algorithm === 'ewma' || undefined,
  });
  if (matching('affinity', /^cookie$/) === undefined) return balancing;
  const maxAge = count('session-cookie-max-age');
  const expires = count('session-cookie-expires');
  const attributes = definedOnly({
    path: matching('session-cookie-path', /^\/[^\s;]{0,1000}$/),
    domain: matching('session-cookie-domain', /^[\w.-]{1,253}$/),
    sameSite: matching('session-cookie-samesite', /^(None|Lax|Strict)$/i),
    maxAgeSeconds: maxAge ?? expires,
    isSecure: flag('session-cookie-secure'),
  });
  const name = matching('session-cookie-name', COOKIE_NAME) ?? 'INGRESSCOOKIE';
  return { ...balancing, cookie: { name, ...attributes } };
}

/** HAProxy's names for the conditions of `proxy-next-upstream`. */
const RETRY_CONDITIONS: ReadonlyMap<string, string> = new Map([
  ['off', 'none'],
  ['error', 'conn-failure empty-response'],
  ['timeout', 'conn-failure response-timeout'],
  ['invalid_header', 'junk-response'],
  ...['403', '404', '500', '502', '503', '504'].map((code) => [`http_${code}`, code] as const),
]);

function retriesOf({ list, count, reject }: ValueReader): RouteSettings {
  const named = list('proxy-next-upstream');
  const unknown = named.filter((name) => !RETRY_CONDITIONS.has(name));
  if (unknown.length > 0) reject('proxy-next-upstream', `does not support ${unknown.join(', ')}`);
  const conditions = [...new Set(named)].flatMap((name) => RETRY_CONDITIONS.get(name) ?? []);
  const tries = count('proxy-next-upstream-tries');
  if (named.includes('off')) return { retries: 0 };
  return definedOnly({
    retryConditions: conditions.join(' ') || undefined,
    retries: tries === undefined ? undefined : Math.min(tries || TRIES_LIMIT, TRIES_LIMIT) - 1,
  });
}

export function trafficSettings(reader: ValueReader): RouteSettings {
  const { text, seconds, ranges, invalid } = reader;
  const protocol = text('backend-protocol', (value) => PROTOCOLS.get(value.toUpperCase()));
  const bodyLimitBytes =
    text('proxy-body-size', bytesOf) ??
    (invalid.has('proxy-body-size') ? NGINX_BODY_LIMIT_BYTES : 0);
  const silences = [seconds('proxy-read-timeout') ?? 0, seconds('proxy-send-timeout') ?? 0];
  const allowed = [...ranges('whitelist-source-range'), ...ranges('allowlist-source-range')];
  const refused = ranges('denylist-source-range');
  return {
    ...definedOnly({
      redirect: redirectOf(reader),
      target: text('rewrite-target', targetOf),
      home: reader.template('app-root', /^\/\S*$/),
      crossOrigin: crossOriginOf(reader),
      protocol: protocol === 'http' ? undefined : protocol,
      bodyLimitBytes: bodyLimitBytes || undefined,
      hasNoAccessLog: reader.flag('enable-access-log') === false || undefined,
      connectSeconds: seconds('proxy-connect-timeout') || undefined,
      answerSeconds: Math.max(...silences) || undefined,
      sources: allowed.length > 0 ? allowed : undefined,
      refusedSources: refused.length > 0 ? refused : undefined,
      clientLimits: clientLimitsOf(reader),
      tlsRedirectStatus: redirectStatus(reader, 'zone:http-redirect-code'),
    }),
    ...retriesOf(reader),
    ...balancingSettings(reader),
  };
}

/** Which requests a canary gets. */
export interface CanaryRules {
  readonly header?: string;
  readonly headerValue?: string;
  readonly headerPattern?: string;
  readonly cookie?: string;
  readonly weight: number;
  readonly total: number;
  /** Whether session affinity also keeps a client with the canary, or away from it. */
  readonly isSticky: boolean;
}

export const canaryRulesOf = ({ matching, count }: ValueReader): CanaryRules => ({
  ...definedOnly({
    header: matching('canary-by-header', HEADER_NAME),
    headerValue: matching('canary-by-header-value', /^.{1,1000}$/),
    headerPattern: matching('canary-by-header-pattern', /^.{1,1000}$/),
    cookie: matching('canary-by-cookie', COOKIE_NAME),
  }),
  weight: count('canary-weight') ?? 0,
  // ingress-nginx ignores a total below 100, too.
  total: Math.max(count('canary-weight-total') ?? 0, 100),
  isSticky: matching('affinity-canary-behavior', /^(sticky|legacy)$/) !== 'legacy',
});
