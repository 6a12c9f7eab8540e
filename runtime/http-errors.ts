// The errors of requests to external services: their real cause, and when to retry (Retry-After). Pure.

import { SkeinError } from './errors.ts';
import type { HttpResponse } from './http-client.ts';

const QUOTE_LIMIT = 300;
/** A mistaken Retry-After must not stop a service permanently. */
const RETRY_AFTER_LIMIT_MS = 86_400_000;
const TRANSIENT_STATUSES = new Set([408, 429, 500, 502, 503, 504]);
const TRANSIENT_CODES = /^(ECONN|EPIPE|ETIMEDOUT|EHOSTUNREACH|ENETUNREACH|EAI_AGAIN)/;
const UNTRUSTED_CODES = /^UNABLE_TO_(GET_ISSUER|VERIFY_LEAF)|SELF_SIGNED/;

/** The wait that a response's Retry-After asks for; 0 without one. A date counts from the server's own clock. */
export function retryAfterMs(headers: HttpResponse['headers'], nowMs: number): number {
  const text = String(headers['retry-after'] ?? '').trim();
  const serverMs = Date.parse(String(headers['date'])) || nowMs;
  const ms = /^\d+$/.test(text) ? Number(text) * 1_000 : Date.parse(text) - serverMs;
  return Math.min(RETRY_AFTER_LIMIT_MS, Math.max(0, ms || 0));
}

/** The wait that the server asked for when it caused this error; 0 if it asked for none. */
export const requestedWaitMs = ({ details }: SkeinError): number =>
  Number(details['retryAfterMs'] ?? 0);

/** The details of an error for a refusal: `status`, `retryAfterMs`, and whether a retry may succeed. */
export const refusalDetails = (
  { status, headers }: Omit<HttpResponse, 'body'>,
  nowMs: number,
): SkeinError['details'] => ({
  status,
  retryAfterMs: retryAfterMs(headers, nowMs),
  isTransient: TRANSIENT_STATUSES.has(status),
});

/** The beginning of a server's text, on one line. */
export const quoteResponse = (text: string): string =>
  text
    .slice(0, 4 * QUOTE_LIMIT)
    .replace(/[\s\p{Cc}]+/gu, ' ')
    .trim()
    .slice(0, QUOTE_LIMIT);

/** The error for a response whose status is not a success. */
export function statusError(server: string, response: HttpResponse, nowMs: number): SkeinError {
  const text = quoteResponse(response.body.toString());
  const why = `${server} responded with status ${response.status}${text && `: ${text}`}`;
  return new SkeinError('unavailable', why, refusalDetails(response, nowMs));
}

function causeOf(error: unknown): string {
  // A host with several addresses fails with one error for each, and without a message.
  if (error instanceof AggregateError) return error.errors.map(causeOf).join(', ');
  if (!(error instanceof Error)) return String(error);
  const { code = '', message, cause } = error as NodeJS.ErrnoException;
  if (error.name === 'AbortError' && cause !== undefined) return causeOf(cause);
  if (UNTRUSTED_CODES.test(code)) {
    return `${message}: add its certificate authority to this machine's trust store, or to the service's settings`;
  }
  if (message.includes('wrong version number')) return 'it does not speak TLS on this port';
  return message === 'aborted' ? 'the connection was closed during the response' : message.trim();
}

/** The error for a request that got no complete response. `what` names the server, and any proxy. */
export function connectionError(what: string, error: unknown): SkeinError {
  const own = error instanceof SkeinError ? error : undefined;
  const isTransient =
    own?.code === 'timeout' || TRANSIENT_CODES.test(String((error as { code?: unknown }).code));
  const details = { isTransient, ...own?.details };
  return new SkeinError(own?.code ?? 'unavailable', `${what}: ${causeOf(error)}`, details, error);
}
