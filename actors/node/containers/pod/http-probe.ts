// Sends the HTTP request of a probe. Follows redirects on the same host, and evaluates the last answer.

import type { IncomingMessage } from 'node:http';
import { sendHttpRequest } from '../../../../runtime/index.ts';
import { bracketed, type ProbeTarget } from './prober.ts';
import type { ProbeOutcome } from './probe-result.ts';

type HttpTarget = Extract<ProbeTarget, { type: 'http' }>;

/** The most requests per probe, including the first one. */
const REQUESTS_LIMIT = 10;
/** The statuses that redirect to another URL. */
const REDIRECTS = [301, 302, 303, 307, 308];
/** How much of an answer's body is quoted in messages. */
const QUOTE_BYTES = 1_024;

export async function probeByHttp(target: HttpTarget, signal: AbortSignal): Promise<ProbeOutcome> {
  try {
    return await follow(target, signal);
  } catch (error) {
    if (target.isHook !== true || !target.isTls || !isWithoutTls(error)) throw error;
    const { host, port, headers } = target;
    // The password must not be sent unencrypted.
    const shown = headers.filter(([name]) => name.toLowerCase() !== 'authorization');
    await follow({ ...target, isTls: false, headers: shown }, signal).catch(() => {
      throw error;
    });
    const location = `${bracketed(host)}:${port}`;
    return {
      warning: `request to HTTPS lifecycle hook ${location} got HTTP response, retry with HTTP succeeded`,
    };
  }
}

/** Only this error text tells that a server answered without TLS. */
const isWithoutTls = (error: unknown): boolean =>
  (error as NodeJS.ErrnoException).code === 'EPROTO' &&
  (error as Error).message.includes('wrong version number');

async function follow(target: HttpTarget, signal: AbortSignal): Promise<ProbeOutcome> {
  const { isHook = false } = target;
  const headers = headersOf(target);
  let url = urlOf(target);
  for (let asked = 1; ; asked++) {
    // A pod's certificate need not be valid for its address, and a probe only checks that the pod responds.
    const options = { signal, headers, agent: false, rejectUnauthorized: false };
    const response = await sendHttpRequest(url, options);
    const { statusCode = 0 } = response;
    const next = REDIRECTS.includes(statusCode) ? redirectUrlOf(response, url) : undefined;
    if (next?.hostname !== url.hostname) return evaluateResponse(response, isHook);
    response.destroy();
    if (asked === REQUESTS_LIMIT) return `stopped after ${REQUESTS_LIMIT} redirects`;
    // The manifest's Host header is only meant for the manifest's URL.
    if (next.host !== url.host || next.protocol !== url.protocol) delete headers['host'];
    url = next;
  }
}

const urlOf = ({ isTls, host, port, path }: HttpTarget): URL =>
  new URL(`${isTls ? 'https' : 'http'}://${bracketed(host)}:${port}${path}`);

/** Undefined if the answer contains no usable URL. */
function redirectUrlOf({ headers }: IncomingMessage, from: URL): URL | undefined {
  const { location = '' } = headers;
  if (location === '' || !URL.canParse(location, from.href)) return undefined;
  const address = new URL(location, from);
  return ['http:', 'https:'].includes(address.protocol) ? address : undefined;
}

async function evaluateResponse(response: IncomingMessage, isHook: boolean): Promise<ProbeOutcome> {
  const { statusCode = 0 } = response;
  const isRedirect = statusCode >= 300 && statusCode < 400;
  if (isRedirect && !isHook) {
    return { warning: `Probe terminated redirects, Response body: ${await bodyOf(response)}` };
  }
  response.destroy();
  const isGood = isHook || (statusCode >= 200 && statusCode < 300);
  return isGood ? undefined : `HTTP probe failed with statuscode: ${statusCode}`;
}

async function bodyOf(response: IncomingMessage): Promise<string> {
  let body = '';
  for await (const chunk of response) {
    body += String(chunk);
    if (body.length >= QUOTE_BYTES) break;
  }
  return body.slice(0, QUOTE_BYTES);
}

/**
 * The manifest's headers replace the default ones. A name may occur several times, and an empty value removes a
 * default.
 */
function headersOf({ headers }: HttpTarget): Record<string, string | string[]> {
  const own = new Map<string, string[]>();
  for (const [name, value] of headers) {
    const key = name.toLowerCase();
    own.set(key, [...(own.get(key) ?? []), value]);
  }
  const all = { 'user-agent': ['kube-probe/skein'], accept: ['*/*'], ...Object.fromEntries(own) };
  return Object.fromEntries(
    Object.entries(all)
      .filter(([, values]) => values.join('') !== '')
      .map(([name, values]) => [name, values.length === 1 ? values[0]! : values]),
  );
}
