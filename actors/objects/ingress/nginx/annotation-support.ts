// What Skein does with each annotation of ingress-nginx. Events and docs/reference/ingress-nginx.md quote this table.

import { noEffect, refused, works, type SupportRow } from './support.ts';

export const ANNOTATION_SUPPORT: readonly SupportRow[] = [
  works(
    'rewrite-target',
    'takes variables, capture groups and a query. A target with a scheme redirects with 302. Implies `use-regex`',
  ),
  works(
    'use-regex',
    'all paths that the namespace has at the host, except `Exact` ones, become case-insensitive regular expressions',
  ),
  works('enable-access-log'),
  works('app-root', 'applies to the whole host'),
  works(
    'permanent-redirect permanent-redirect-code temporal-redirect temporal-redirect-code',
    'the URL takes variables and capture groups; the codes are 301, 302, 303, 307 and 308',
  ),
  works(
    'ssl-redirect force-ssl-redirect',
    'behind a load balancer that terminates TLS, set `use-forwarded-headers`',
  ),
  works('from-to-www-redirect', 'unless the namespace has a rule for the other name'),
  works(
    'server-alias',
    'up to 100 names or wildcards, for all paths that the namespace has at the host; no regular expressions',
  ),
  works(
    'default-backend',
    'the first port of that Service answers while a backend is missing or has no ready pod',
  ),
  works(
    'canary canary-by-header canary-by-header-value canary-by-header-pattern canary-by-cookie canary-weight canary-weight-total',
    'the header decides first, then the cookie, then the weight. The main Ingress must be in the same namespace and have a rule with the same host and path. A canary without ready pods gets no requests',
  ),
  works(
    'affinity affinity-canary-behavior session-cookie-name session-cookie-path session-cookie-domain session-cookie-samesite session-cookie-secure session-cookie-max-age session-cookie-expires',
    'where the machine reaches pods by their IP addresses. Both lifetimes become `Max-Age`. A second cookie, `NAME-canary`, records the choice of a canary',
  ),
  works(
    'upstream-hash-by',
    'consistent hashing of text and variables, with the same result on every machine',
  ),
  works('load-balance', '`ewma` chooses the pod with the fewest open requests'),
  works(
    'auth-type auth-secret auth-secret-type auth-realm',
    '`basic`, with a Secret of the same namespace. Hashes: apr1, SHA, crypt, and bcrypt up to cost 10. `digest` is refused',
  ),
  works(
    'auth-url auth-method auth-signin auth-signin-redirect-param auth-response-headers auth-request-redirect auth-proxy-set-headers auth-always-set-cookie enable-global-auth',
    "the URL's host is a Service's DNS name, an external name, or `$host`, which the proxy serves itself. The limits of ExternalName backends apply",
  ),
  works(
    'satisfy',
    '`any` covers the allowed source ranges, `auth-type` and `auth-url`. A denied source range is always denied',
  ),
  works(
    'auth-tls-secret auth-tls-verify-client auth-tls-match-cn auth-tls-error-page auth-tls-pass-certificate-to-upstream',
    'applies to the whole host, which the namespace must own. An untrusted certificate fails the handshake. `optional_no_ca` and a Secret with `ca.crl` are refused',
  ),
  works('whitelist-source-range allowlist-source-range denylist-source-range'),
  works(
    'limit-rps limit-rpm limit-connections limit-burst-multiplier limit-whitelist limit-allowlist',
    'per client address, backend and machine',
  ),
  works(
    'enable-cors cors-allow-origin cors-allow-methods cors-allow-headers cors-expose-headers cors-allow-credentials cors-max-age',
    'an invalid `cors-allow-…` turns CORS off',
  ),
  works(
    'backend-protocol',
    '`HTTP`, `HTTPS`, `GRPC` and `GRPCS`; `AUTO_HTTP` is `HTTP`. `FCGI` is refused',
  ),
  works(
    'proxy-ssl-secret proxy-ssl-verify proxy-ssl-name proxy-ssl-server-name',
    'with a Secret of the same namespace. An external backend gets its name by SNI unless that is turned off',
  ),
  works(
    'ssl-passthrough',
    'for hosts that the namespace owns; HTTP is redirected to HTTPS. With an access restriction, TLS is terminated at the machine so that the restriction holds',
  ),
  works(
    'proxy-body-size',
    'also for chunked and HTTP/2 uploads, which are aborted at the limit, with 413 unless the pod has answered already. No limit by default; 1 MiB if the value is invalid',
  ),
  works('proxy-buffer-size', 'raises the limit on headers in both directions, up to 128 KiB'),
  works(
    'proxy-connect-timeout proxy-read-timeout proxy-send-timeout',
    'by default 5 s to connect, and 60 s otherwise. The longer of the last two applies to both directions',
  ),
  works(
    'proxy-next-upstream proxy-next-upstream-tries',
    'up to 10 tries; without `http_429` and `non_idempotent`. Only GET, HEAD and OPTIONS are sent twice',
  ),
  works('upstream-vhost x-forwarded-prefix', 'take variables and capture groups'),
  works(
    'proxy-redirect-from proxy-redirect-to proxy-cookie-domain proxy-cookie-path',
    'the old value is plain text, and the new one takes variables',
  ),
  works(
    'custom-headers',
    'with a ConfigMap of the same namespace; no list of allowed headers is needed',
  ),
  works(
    'configuration-snippet auth-snippet',
    'only `proxy_set_header`, `grpc_set_header`, `add_header`, `proxy_hide_header`, `more_set_headers`, `more_clear_headers` and their `input` forms, in a snippet without blocks. A directive that refuses or diverts requests is refused, and any other has no effect',
  ),
  refused(
    'server-snippet',
    'nginx directives are not run; if one refuses or diverts requests, the whole host answers 503',
  ),
  refused(
    'modsecurity-snippet',
    'there is no ModSecurity; with `SecRuleEngine On` the Ingress answers 503',
  ),
  noEffect(
    'enable-modsecurity enable-owasp-core-rules modsecurity-transaction-id',
    'there is no ModSecurity, which by default only logs',
  ),
  noEffect('stream-snippet', 'nginx directives are not run; use a TCPRoute'),
  noEffect(
    'affinity-mode session-cookie-change-on-failure',
    'a session stays with its pod for as long as the pod is reachable',
  ),
  noEffect('session-cookie-conditional-samesite-none', 'all browsers get the same cookie'),
  noEffect('upstream-hash-by-subset upstream-hash-by-subset-size', 'each key maps to one pod'),
  noEffect(
    'auth-cache-key auth-cache-duration',
    'the authentication server is asked for every request',
  ),
  noEffect(
    'auth-keepalive auth-keepalive-requests auth-keepalive-share-vars auth-keepalive-timeout connection-proxy-header proxy-http-version',
    'the proxy manages its own connections to backends',
  ),
  noEffect(
    'auth-tls-verify-depth proxy-ssl-verify-depth',
    'a chain of any length is accepted if it leads to the CA',
  ),
  noEffect(
    'ssl-ciphers ssl-prefer-server-ciphers',
    "ciphers are the same for all hosts; set the zone's `ssl-ciphers`",
  ),
  noEffect(
    'proxy-ssl-ciphers proxy-ssl-protocols',
    "connections to backends use OpenSSL's defaults",
  ),
  noEffect(
    'client-body-buffer-size proxy-buffering proxy-buffers-number proxy-busy-buffers-size proxy-max-temp-file-size proxy-request-buffering',
    'bodies are always streamed',
  ),
  noEffect('proxy-next-upstream-timeout', 'retries are limited by their number'),
  noEffect(
    'custom-http-errors disable-proxy-intercept-errors',
    'error responses of pods reach the client unchanged',
  ),
  noEffect('limit-rate limit-rate-after', 'HAProxy 2.6 cannot limit bandwidth'),
  noEffect('mirror-target mirror-host mirror-request-body', 'requests are not mirrored'),
  noEffect('service-upstream', 'the proxy connects to ready pods directly'),
  noEffect('preserve-trailing-slash', 'redirects always keep the path as it is'),
  noEffect(
    'relative-redirects use-port-in-redirects',
    'a redirect has the URL that its annotation gives',
  ),
  noEffect('http2-push-preload', 'there is no HTTP/2 server push'),
  noEffect('fastcgi-index fastcgi-params-configmap', 'FastCGI is not supported'),
  noEffect('enable-rewrite-log', 'the access log has the path that the client sent'),
  noEffect(
    'enable-opentelemetry opentelemetry-operation-name opentelemetry-trust-incoming-span',
    'the proxy creates no spans, and passes trace headers on',
  ),
];
