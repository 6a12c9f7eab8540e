// CSRF protection: refuses requests that another site made a browser send, which would carry the browser's client
// certificate.

import type { StoreView } from '../../consensus/index.ts';
import { publishedHost } from '../objects/users/published-host.ts';
import { bearerIn } from './authentication.ts';
import type { ApiRequest } from './request/api-request.ts';
import { StatusError } from './status.ts';

/** The values of `Sec-Fetch-Site` for requests made by the API's own pages, and by the user directly. */
const OWN = new Set(['same-origin', 'none']);
/** The prefix of every browser's User-Agent. */
const BROWSER = /^Mozilla\//;

/** `HOST:PORT` of an origin, without a port that its scheme implies. Undefined for `null` and for pages in files. */
const hostOf = (origin: string): string | undefined =>
  URL.canParse(origin) ? new URL(origin).host : undefined;

/**
 * Whether a request with an origin and no `Sec-Fetch-Site` may come from another site. Programs that open WebSockets
 * name any origin, as Kubernetes' own conformance tests do. A browser adds no token unless the API has allowed that.
 */
function isForeignPage(origin: string, { headers }: Pick<ApiRequest, 'headers'>): boolean {
  const isBrowser = BROWSER.test(headers['user-agent'] ?? '');
  if (!isBrowser || bearerIn(headers) !== undefined) return false;
  return (hostOf(origin) ?? '') !== hostOf(`https://${headers['host']}`);
}

/**
 * Throws 403. A proxy that forwards the requests of its own page adds `X-Forwarded-For`, which no browser sends to
 * another site without a preflight request, and the API never allows it. The ingress proxy adds it to every request,
 * so it does not count for the dashboard's published name.
 */
export function refuseForeignSite(
  request: Pick<ApiRequest, 'headers'>,
  view: Pick<StoreView, 'get'>,
): void {
  const { 'sec-fetch-site': site, 'x-forwarded-for': forwarded, origin } = request.headers;
  const isForeign =
    site === undefined ? origin !== undefined && isForeignPage(origin, request) : !OWN.has(site);
  if (!isForeign) return;
  const host = request.headers['host']?.replace(/:\d+$/, '');
  if (forwarded !== undefined && (host === undefined || host !== publishedHost(view))) return;
  const initiator = origin === undefined || origin === 'null' ? 'another site' : origin;
  const remedy = 'type the address into the browser, or use a client other than a browser';
  throw new StatusError(403, 'Forbidden', `cross-site request from ${initiator}: ${remedy}`, {});
}
