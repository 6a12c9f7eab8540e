// Finds Ingress annotations that restrict access and are not implemented. Ignoring one would open a closed site. Pure.

export const NGINX_PREFIX = 'nginx.ingress.kubernetes.io/';

/** Misspellings of the annotations that list source ranges. */
const UNKNOWN_LISTS =
  /^(?!(whitelist|allowlist|denylist)-source-range$|limit-).*((white|allow|deny|black|block)[-_]?list|source[-_]?range)/i;
/** Directives that refuse or divert requests. A snippet that only sets headers, for example, has none. */
const SNIPPET_GUARDS =
  /(^|[;{}"])[ \t]*(deny|internal|rewrite|return\s+["']?([345]|http)\w*|auth_\w+|limit_(except|req|conn)|ssl_verify_client|(access|rewrite)_by_lua\w*|SecRuleEngine\s+On)\b/im;
const OTHER_CONTROLLERS =
  /(^|\.)(ingress\.kubernetes\.io|haproxy\.(org|com)|haproxy-ingress\.github\.io|nginx\.(org|com)|konghq\.com)\//;
const OTHER_GUARDS =
  /\/(auth-(type|url|tls-secret)|basic-auth-secret|jwt-key|(white|allow|deny|black)-?list.*|inbound-cidrs|router\.middlewares|plugins)$/;

/** Access restrictions that ingress-nginx applies to every Ingress of the host. */
export const HOST_GUARDS = /^(auth-tls-|server-snippet)/;

/** The names of the unsupported annotations that restrict access. Names of ingress-nginx annotations have no prefix. */
export const unsupportedGuards = (annotations: Readonly<Record<string, string>>): string[] =>
  Object.entries(annotations).flatMap(([key, value]) => {
    const name = key.startsWith(NGINX_PREFIX) ? key.slice(NGINX_PREFIX.length) : key;
    const isForeign = name === key;
    if (isForeign && !OTHER_CONTROLLERS.test(key)) return [];
    const isGuard = /-snippets?$/.test(name)
      ? SNIPPET_GUARDS.test(value)
      : isForeign
        ? OTHER_GUARDS.test(key) && !['', 'none'].includes(value.trim())
        : UNKNOWN_LISTS.test(name);
    return isGuard ? [name] : [];
  });
