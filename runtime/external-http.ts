// Adapter: the HTTP client for services outside the cluster, with the system's trust store and the machine's proxy.
//
//   https, proxied: CONNECT --> TLS inside the tunnel      http, proxied: the whole URL goes to the proxy

import { Agent as HttpAgent, request as httpRequest, type IncomingMessage } from 'node:http';
import { Agent as HttpsAgent, request as httpsRequest } from 'node:https';
import { isIP, type Socket } from 'node:net';
import { setTimeout as delay } from 'node:timers/promises';
import { createSecureContext, type SecureContext } from 'node:tls';
import { asSkeinError, SkeinError } from './errors.ts';
import { readHttpResponse, sendHttpRequest, startHttpTls } from './http-client.ts';
import type { HttpRequest, HttpResponse } from './http-client.ts';
import { connectionError, refusalDetails, requestedWaitMs } from './http-errors.ts';
import { basicAuthorization, hostOf, portOf, proxyFor } from './proxy-settings.ts';
import { systemAuthorities } from './system-trust.ts';
import { trusting } from './trust.ts';

const IDLE_TIMEOUT_MS = 30_000;
const RESPONSE_LIMIT_BYTES = 1 << 20;
const REDIRECTS_LIMIT = 10;
const REDIRECTS = new Set([301, 302, 303, 307, 308]);
const TLS_SETTINGS_LIMIT = 32;
const ATTEMPTS = 5;
const FIRST_RETRY_MS = 200;
/** A longer Retry-After is left to the caller's own backoff. */
const RETRY_LIMIT_MS = 60_000;
/** Idle connections are closed before the five seconds after which many servers close them. */
const KEEP_ALIVE = { keepAlive: true, timeout: 4_000 };

/** All certificates and keys are PEM. */
export interface ExternalTls {
  /** Authorities to trust instead of the system's. */
  readonly ca?: string | Buffer | undefined;
  /** Authorities to trust beside the system's. */
  readonly extraCa?: string | undefined;
  readonly cert?: string | Buffer | undefined;
  readonly key?: string | Buffer | undefined;
  readonly rejectUnauthorized?: boolean | undefined;
}

export interface ExternalRequest extends ExternalTls {
  /** Default: GET. */
  readonly method?: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string | Uint8Array | undefined;
  readonly signal?: AbortSignal;
  /** How long the connection may be silent. Default: 30 s. */
  readonly idleTimeoutMs?: number;
  /** For requests without a body. Of the headers, only Accept and Range follow to another origin. */
  readonly followsRedirects?: boolean;
  /** Connects to this IP address, also through a proxy, and does not resolve the URL's host. Not for redirects. */
  readonly address?: string | undefined;
  /** With this callback, the request gets a connection of its own. */
  readonly onSocket?: (socket: Socket) => void;
}

/** Like the proxy variables, these apply to the whole process. */
const directLists = new Set<() => readonly string[]>();
const plainAgent = new HttpAgent(KEEP_ALIVE);
/** Parsing a trust store takes tens of milliseconds, so the most recent TLS settings are cached. */
const tlsClients = new Map<string, { secureContext: SecureContext; agent: HttpsAgent }>();
let trustStore = '';

/** Adds entries to NO_PROXY, such as the cluster's own addresses. Returns a function that removes them. */
export function bypassProxyFor(entries: () => readonly string[]): () => void {
  directLists.add(entries);
  return () => void directLists.delete(entries);
}

function tlsClient({ ca, extraCa = '', cert, key }: ExternalTls) {
  if (ca === undefined && trustStore !== systemAuthorities()) {
    trustStore = systemAuthorities();
    tlsClients.clear();
  }
  const name = JSON.stringify([ca?.toString(), extraCa, cert?.toString(), key?.toString()]);
  let client = tlsClients.get(name);
  if (client === undefined) {
    const trusted = trusting(ca ?? `${trustStore}\n${extraCa}`);
    const secureContext = createSecureContext({ ...trusted, cert, key });
    client = { secureContext, agent: new HttpsAgent({ ...KEEP_ALIVE, secureContext }) };
    if (tlsClients.size >= TLS_SETTINGS_LIMIT) tlsClients.delete(tlsClients.keys().next().value!);
    tlsClients.set(name, client);
  }
  return client;
}

/** Server Name Indication, which is not sent for an IP address. */
const serverName = (url: URL): string => (isIP(hostOf(url)) === 0 ? hostOf(url) : '');

function proxyHeaders(proxy: URL): Readonly<Record<string, string>> {
  const authorization = basicAuthorization(proxy);
  return authorization === undefined ? {} : { 'proxy-authorization': authorization };
}

const proxyConnection = (proxy: URL): HttpRequest =>
  proxy.protocol === 'https:'
    ? { agent: tlsClient({}).agent, servername: serverName(proxy) }
    : { agent: plainAgent };

function proxyRefusal({ statusCode: status = 0, statusMessage, headers }: IncomingMessage): Error {
  const remedy = status === 407 ? ': check the user and password in its URL' : '';
  const why = `the proxy responded with ${status} ${statusMessage}${remedy}`;
  return new SkeinError('unavailable', why, refusalDetails({ status, headers }, Date.now()));
}

function openTunnel(proxy: URL, url: URL, { signal, idleTimeoutMs }: HttpRequest): Promise<Socket> {
  const path = `${url.hostname}:${portOf(url)}`;
  return new Promise((resolve, reject) => {
    const request = (proxy.protocol === 'https:' ? httpsRequest : httpRequest)(proxy.origin, {
      ...proxyConnection(proxy),
      method: 'CONNECT',
      path,
      headers: { host: path, ...proxyHeaders(proxy) },
      signal,
      timeout: idleTimeoutMs,
    });
    request.once('timeout', () => request.destroy(new SkeinError('timeout', 'no response')));
    request.on('error', reject).once('connect', (response, socket) => {
      if (response.statusCode === 200) return resolve(socket.setTimeout(0));
      socket.destroy();
      reject(proxyRefusal(response));
    });
    request.end();
  });
}

function pinnedUrl(url: URL, { address }: ExternalRequest): URL {
  if (address === undefined) return url;
  const pinned = new URL(url);
  pinned.hostname = isIP(address) === 6 ? `[${address}]` : address;
  return pinned;
}

async function sendVia(
  proxy: URL | undefined,
  url: URL,
  tls: ExternalRequest,
  options: HttpRequest,
): Promise<IncomingMessage> {
  const pinned = pinnedUrl(url, tls);
  if (url.protocol === 'https:') {
    const { agent, secureContext } = tlsClient(tls);
    const secure = { secureContext, rejectUnauthorized: tls.rejectUnauthorized ?? true };
    if (proxy === undefined) {
      return sendHttpRequest(pinned, {
        agent,
        ...(tls.address !== undefined && { servername: serverName(url) }),
        ...secure,
        ...options,
      });
    }
    const socket = await openTunnel(proxy, pinned, options);
    const target = { host: hostOf(url), servername: serverName(url) };
    return sendHttpRequest(url, {
      ...options,
      agent: undefined,
      createConnection: () => startHttpTls(socket, { ...target, ...secure }),
    });
  }
  if (proxy === undefined) return sendHttpRequest(pinned, { agent: plainAgent, ...options });
  const response = await sendHttpRequest(new URL(proxy.origin), {
    ...options,
    ...proxyConnection(proxy),
    path: `${pinned.origin}${url.pathname}${url.search}`,
    headers: { ...(options.headers as object), ...proxyHeaders(proxy) },
  });
  if (response.statusCode === 407) throw proxyRefusal(response.destroy());
  return response;
}

async function sendOnce(url: URL, request: ExternalRequest): Promise<IncomingMessage> {
  const { method = 'GET', body, signal, idleTimeoutMs = IDLE_TIMEOUT_MS, onSocket } = request;
  const direct = (): readonly string[] => [...directLists].flatMap((list) => list());
  // At the proxy, an address that is never proxied would mean another machine.
  const proxy =
    proxyFor(pinnedUrl(url, request), process.env, direct) && proxyFor(url, process.env, direct);
  const authorization = basicAuthorization(url);
  const headers = {
    host: url.host,
    'user-agent': 'skein',
    ...(authorization !== undefined && { authorization }),
    ...request.headers,
    ...(body !== undefined && { 'content-length': Buffer.byteLength(body) }),
  };
  const bare = new URL(`${url.origin}${url.pathname}${url.search}`);
  for (;;) {
    let isReused = false;
    const options: HttpRequest = {
      method,
      headers,
      body,
      signal,
      idleTimeoutMs,
      ...(onSocket !== undefined && { agent: false }),
      onSocket: (socket) => {
        isReused = socket.bytesRead > 0;
        onSocket?.(socket);
      },
    };
    try {
      return await sendVia(proxy, bare, request, options);
    } catch (error) {
      // The server closed a kept-alive connection as the request was sent.
      if (isReused && /^(ECONNRESET|EPIPE)$/.test((error as NodeJS.ErrnoException).code ?? ''))
        continue;
      const through = proxy === undefined ? '' : ` through the proxy ${proxy.host}`;
      throw connectionError(`${url.host} cannot be reached${through}`, error);
    }
  }
}

/** Resolves when the response headers have arrived. Throws a SkeinError that names the server and the cause. */
export async function openExternal(first: URL, given: ExternalRequest): Promise<IncomingMessage> {
  let url = first;
  let request = given;
  for (let redirects = 0; redirects <= REDIRECTS_LIMIT; redirects++) {
    if (!/^https?:$/.test(url.protocol)) {
      throw new SkeinError('invalid', `${url.protocol}//${url.host} is not an http or https URL`);
    }
    const response = await sendOnce(url, request);
    const { location } = response.headers;
    const isRedirect = request.followsRedirects === true && REDIRECTS.has(response.statusCode ?? 0);
    if (!isRedirect || location === undefined) return response;
    response.destroy();
    const next = new URL(location, url);
    if (next.origin !== url.origin) {
      const kept = Object.entries(request.headers ?? {}).filter(([name]) =>
        /^(accept|range)/i.test(name),
      );
      request = { ...request, headers: Object.fromEntries(kept) };
    }
    url = next;
  }
  throw new SkeinError('unavailable', `${first.host} redirects more than ${REDIRECTS_LIMIT} times`);
}

/** Reads the whole response, by default up to 1 MiB. Throws as `openExternal` does. */
export async function callExternal(
  url: URL,
  request: ExternalRequest,
  limitBytes = RESPONSE_LIMIT_BYTES,
): Promise<HttpResponse> {
  const response = await openExternal(url, request);
  return readHttpResponse(response, limitBytes).catch((error: unknown) => {
    throw connectionError(`cannot read the response of ${url.host}`, error);
  });
}

/** Repeats a request while it throws a transient error, with exponential backoff or as Retry-After says. */
export async function withRetries<T>(signal: AbortSignal, attempt: () => Promise<T>): Promise<T> {
  for (let attempts = 1; ; attempts++) {
    try {
      return await attempt();
    } catch (thrown) {
      const error = asSkeinError(thrown);
      const waitMs = Math.max(requestedWaitMs(error), FIRST_RETRY_MS * 2 ** (attempts - 1));
      const isOver = attempts === ATTEMPTS || waitMs > RETRY_LIMIT_MS;
      if (isOver || error.details['isTransient'] !== true) throw error;
      await delay(waitMs, undefined, { signal }).catch(() => Promise.reject(error));
    }
  }
}
