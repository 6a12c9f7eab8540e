// The HTTP frontend's rules about the client: trusted load balancers, forwarded headers, and zone-wide headers. Pure.

import type { ListenPort, ProxyOptions } from '../../objects/ingress/http-routes.ts';
import { IS_HTTPS, literal, quoted, sourceLines } from './proxy-text.ts';

/** The most addresses that are read from the end of `X-Forwarded-For`. */
const FORWARDED_LIMIT = 8;

/** The rules of every frontend that accepts external connections. */
export const connectionLines = (options: ProxyOptions): readonly string[] => [
  ...sourceLines('trusted', options.trustedSources),
  ...sourceLines('blocked', options.blockedSources),
  ...(options.usesProxyProtocol
    ? ['tcp-request connection expect-proxy layer4 if trusted { so_name 80 443 }']
    : []),
];

/** Walks from the end of the header to the first address that is not a trusted load balancer. */
const clientAddressLines = (header: string): readonly string[] => [
  'http-request set-var(txn.balancer) src if trusted',
  'acl balanced var(txn.balancer) -m found',
  ...Array.from({ length: FORWARDED_LIMIT }, (_, i) => {
    const address = `req.hdr_ip(${header},-${i + 1})`;
    // An entry that is not an address ends the walk, since the entries before it may be the client's own.
    const previous = i === 0 ? '' : ` { var(txn.hop${i - 1}) -m found }`;
    return [
      `http-request set-var(txn.hop${i}) ${address} if balanced trusted${previous}`,
      `http-request set-src var(txn.hop${i}) if { var(txn.hop${i}) -m found }`,
    ];
  }).flat(),
];

/** `isSelf` is the condition for subrequests that the proxy sends to itself, if there are any. */
export function clientLines(
  options: ProxyOptions,
  doors: readonly ListenPort[],
  isSelf: string | undefined,
): readonly string[] {
  const { clientHeader, trustsHeaders, appendsForwardedFor, blockedSources } = options;
  const unlessGiven = (name: string): string =>
    trustsHeaders ? ` unless balanced { req.hdr(${name}) -m found }` : '';
  const appends = trustsHeaders && appendsForwardedFor;
  return [
    ...(clientHeader === undefined ? [] : clientAddressLines(clientHeader)),
    ...(blockedSources.length === 0 ? [] : ['http-request deny if blocked']),
    'http-request set-var(txn.scheme) ssl_fc,iif(https,http)',
    'http-request set-var(txn.shown) dst_port',
    ...doors
      .filter(({ port, shown }) => port !== shown)
      .map(
        ({ port, shown }) => `http-request set-var(txn.shown) int(${shown}) if { so_name ${port} }`,
      ),
    ...(trustsHeaders
      ? [
          'acl names-scheme req.hdr(x-forwarded-proto,1) -m str -i http https',
          'http-request set-var(txn.scheme) req.hdr(x-forwarded-proto,1),lower if balanced names-scheme',
          `http-request set-var(txn.shown) int(443) if balanced !{ ssl_fc } ${IS_HTTPS}`,
        ]
      : []),
    ...(isSelf === undefined ? [] : [`http-request set-var(txn.scheme) str(https) if ${isSelf}`]),
    `http-request set-header X-Forwarded-For %[src]${appends ? unlessGiven('x-forwarded-for') : ''}`,
    ...(appends
      ? [
          `http-request set-header X-Forwarded-For '%[req.fhdr(x-forwarded-for)], %[var(txn.balancer)]' if { var(txn.hop0) -m found }`,
        ]
      : []),
    'http-request set-header X-Real-IP %[src]',
    `http-request set-header X-Forwarded-Host %[req.hdr(host)]${unlessGiven('x-forwarded-host')}`,
    `http-request set-header X-Forwarded-Port %[var(txn.shown)]${unlessGiven('x-forwarded-port')}`,
    ...['Forwarded-Proto', 'Forwarded-Scheme', 'Scheme'].map(
      (name) => `http-request set-header X-${name} %[var(txn.scheme)]`,
    ),
    // CGI programs would take this header for the variable HTTP_PROXY.
    'http-request del-header Proxy',
    ...zoneHeaderLines(options),
  ];
}

function zoneHeaderLines(options: ProxyOptions): readonly string[] {
  const { generatesRequestId, hiddenHeaders, hsts, gzipTypes } = options;
  return [
    ...(generatesRequestId
      ? [
          'http-request set-header X-Request-ID %[uuid,regsub(-,,g)] unless { req.hdr(x-request-id) -m found }',
        ]
      : []),
    ...hiddenHeaders.map((name) => `http-response del-header ${quoted(name)}`),
    ...(hsts === undefined
      ? []
      : [
          `http-after-response set-header Strict-Transport-Security ${literal(hsts)} if ${IS_HTTPS}`,
        ]),
    ...(gzipTypes === undefined ? [] : ['compression algo gzip']),
    ...(gzipTypes === undefined || gzipTypes.includes('*')
      ? []
      : [`compression type ${gzipTypes}`]),
  ];
}
