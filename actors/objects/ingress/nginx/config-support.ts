// What Skein does with each key of ingress-nginx's ConfigMap. `skein ingress` and the docs quote this table.

import { noEffect, refused, works, type SupportRow } from './support.ts';

/** These keys are the defaults of the annotations with the same names. */
export const DEFAULTED_ANNOTATIONS = works(
  'proxy-body-size proxy-connect-timeout proxy-read-timeout proxy-send-timeout proxy-next-upstream proxy-next-upstream-tries proxy-cookie-domain proxy-cookie-path load-balance ssl-redirect force-ssl-redirect whitelist-source-range denylist-source-range',
  'the default for Ingresses without the annotation of the same name',
);

export const CONFIG_SUPPORT: readonly SupportRow[] = [
  works(
    'proxy-real-ip-cidr',
    'the addresses of trusted load balancers. It has no default, and the next three settings need it',
  ),
  works(
    'use-forwarded-headers',
    "takes the client's address, scheme, host and port from the `X-Forwarded-…` headers of trusted load balancers",
  ),
  works('disable-access-log', 'also for the HTTP routes of Gateways'),
  works('enable-real-ip', "takes only the client's address"),
  works(
    'use-proxy-protocol',
    'trusted load balancers must send the PROXY protocol, version 1 or 2, to ports 80 and 443. Other clients connect without it',
  ),
  works(
    'forwarded-for-header',
    "the header with the client's address. The last address that is not trusted counts, among the last 8",
  ),
  works(
    'compute-full-forwarded-for',
    "appends the load balancer's address to its `X-Forwarded-For`, instead of sending only the client's",
  ),
  works(
    'proxy-buffer-size large-client-header-buffers',
    'the larger one limits the headers of requests and responses: 32 KiB by default, 512 KiB at most',
  ),
  DEFAULTED_ANNOTATIONS,
  works(
    'global-auth-url global-auth-method global-auth-signin global-auth-signin-redirect-param global-auth-response-headers global-auth-request-redirect global-auth-always-set-cookie',
    'for Ingresses without their own `auth-url`; ACME solvers and Gateways are exempt',
  ),
  works(
    'add-headers proxy-set-headers',
    'NAMESPACE/NAME of a ConfigMap with headers for the responses or requests of all Ingresses',
  ),
  works('hide-headers block-cidrs', 'also for the HTTP routes of Gateways'),
  works('http-redirect-code limit-req-status-code limit-conn-status-code'),
  works('hsts hsts-max-age hsts-include-subdomains hsts-preload', 'off unless `hsts` is `true`'),
  works('ssl-protocols ssl-ciphers', 'TLS 1.2 and 1.3 only'),
  works(
    'use-http2 use-gzip gzip-types generate-request-id keep-alive client-header-timeout',
    'both timeouts are 30 s by default',
  ),
  refused(
    'main-snippet http-snippet server-snippet location-snippet stream-snippet global-auth-snippet',
    'nginx directives are not run',
  ),
  refused(
    'enable-modsecurity enable-owasp-modsecurity-crs modsecurity-snippet',
    'there is no ModSecurity',
  ),
  refused('block-user-agents block-referers', 'requests are not filtered by these headers'),
  refused(
    'bind-address disable-ipv6',
    'the proxy listens on all external addresses of each machine',
  ),
  refused('ssl-reject-handshake', 'unknown hosts get the default certificate'),
  refused(
    'allow-cross-namespace-resources',
    'annotations may name only Secrets and ConfigMaps of their own namespace',
  ),
  noEffect(
    'allow-snippet-annotations annotations-risk-level annotation-value-word-blocklist strict-validate-path-type global-allowed-response-headers',
    'annotations and paths are parsed, and never become configuration text',
  ),
  noEffect('no-auth-locations no-tls-redirect-locations', 'only ACME challenges are exempt'),
  noEffect('global-auth-cache-*', 'the authentication server is asked for every request'),
  noEffect(
    'server-tokens allow-backend-server-header',
    "the proxy adds no `Server` header, and passes the pod's on",
  ),
  noEffect(
    'enable-underscores-in-headers ignore-invalid-headers',
    'all valid headers are passed on, also those with underscores',
  ),
  noEffect(
    'client-header-buffer-size http2-max-field-size http2-max-header-size grpc-buffer-size-kb',
    'use `large-client-header-buffers`',
  ),
  noEffect(
    'client-body-* proxy-buffering proxy-buffers-number proxy-busy-buffers-size proxy-request-buffering',
    'bodies are always streamed',
  ),
  noEffect(
    'custom-http-errors limit-rate limit-rate-after service-upstream proxy-next-upstream-timeout relative-redirects',
    'the annotation of the same name has none either',
  ),
  noEffect('proxy-redirect-from proxy-ssl-location-only', 'use the annotations of each Ingress'),
  noEffect('retry-non-idempotent', 'only GET, HEAD and OPTIONS are sent twice'),
  noEffect(
    'proxy-add-original-uri-header forwarded-for-proxy-protocol-header',
    'the proxy does not send this header; use `proxy-set-headers`',
  ),
  noEffect(
    'access-log-* http-access-log-path stream-access-log-path enable-access-log-* skip-access-log-urls error-log-* log-format-* enable-syslog syslog-* debug-connections',
    'the access log has one format, and is part of the logs of each Service',
  ),
  noEffect(
    'enable-opentelemetry opentelemetry-* otlp-* otel-* jaeger-*',
    'the proxy creates no spans, and passes trace headers on',
  ),
  noEffect('enable-brotli brotli-* gzip-*', "compression uses gzip with HAProxy's defaults"),
  noEffect('use-geoip use-geoip2 geoip2-*', 'there is no GeoIP database'),
  noEffect(
    'enable-ocsp ssl-*',
    "the other TLS parameters are HAProxy's defaults, without session tickets",
  ),
  noEffect(
    'worker-* max-worker-* enable-multi-accept enable-aio-write enable-serial-reloads reuse-port map-hash-* server-name-hash-* proxy-headers-hash-* variables-hash-* lua-shared-dicts nginx-status-* upstream-keepalive-* keep-alive-requests http2-max-* proxy-stream-* proxy-protocol-header-timeout limit-conn-zone-variable disable-ipv6-dns default-type',
    "it tunes nginx's internals",
  ),
];
