// Refuses requests that another site had a browser send. They would come with the certificate that the browser holds.

import { bearerIn } from './authentication.ts';
import type { ApiRequest } from './request/api-request.ts';
import { StatusError } from './status.ts';

/** What `Sec-Fetch-Site` says of requests by the API's own pages, and by the person. */
const OWN = new Set(['same-origin', 'none']);
/** How the names of all browsers begin. */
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
 * Throws 403. One that passes on the requests of its own page adds `X-Forwarded-For`, which no browser sends to another
 * site without asking first, and the API never allows it.
 */
export function refuseForeignSite(request: Pick<ApiRequest, 'headers'>): void {
  const { 'sec-fetch-site': site, 'x-forwarded-for': forwarded, origin } = request.headers;
  if (forwarded !== undefined) return;
  const isForeign =
    site === undefined ? origin !== undefined && isForeignPage(origin, request) : !OWN.has(site);
  if (!isForeign) return;
  const who = origin === undefined || origin === 'null' ? 'another site' : origin;
  const remedy = 'type the address into the browser, or ask with a program';
  throw new StatusError(403, 'Forbidden', `${who} began this request: ${remedy}`, {});
}
