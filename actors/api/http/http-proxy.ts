// Proxies an HTTP request to a pod or an extension API server, with streamed bodies and upgrades.

import {
  request as askHttp,
  type ClientRequest,
  type IncomingMessage,
  type OutgoingHttpHeaders,
  type RequestOptions,
} from 'node:http';
import type { Http2ServerRequest } from 'node:http2';
import type { Duplex, Writable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { clientAddress } from './client-address.ts';
import { asSkeinError, SkeinError, type Clock } from '../../../runtime/index.ts';
import { refusal, type JsonResponse, type ProxyTarget } from '../request/api-request.ts';
import { badRequest, statusOfError, tooManyRequests, unavailable } from '../status.ts';
import { startTls } from '../../objects/routing/services/service-client.ts';
import { joinConnection } from '../streams/port-forward.ts';
import { TOKEN_PROTOCOL } from '../authentication.ts';
import { hasLinks, linkRewriting, throughProxy } from './proxied-html.ts';
import { createServerAgent, type ServerOptions } from './server-agent.ts';
import type { ServerMessage } from './server-message.ts';

/** The most proxied requests at once. */
const PROXIED_LIMIT = 512;

/** The target must begin its answer within this time. */
const RESPONSE_TIMEOUT_MS = 60_000;

/**
 * Headers for a single connection (RFC 9110 section 7.6.1), and the client's credentials for this API, which the
 * target must not see.
 */
const NOT_PASSED_ON = new Set([
  'authorization',
  'connection',
  'expect',
  'keep-alive',
  'proxy-authenticate',
  'proxy-authorization',
  'proxy-connection',
  'te',
  'trailer',
  'transfer-encoding',
  'upgrade',
]);

export interface HttpProxy {
  /** Resolves when the answer is complete, or with a refusal if no answer has begun. */
  readonly forward: (
    message: ServerMessage,
    target: ProxyTarget,
  ) => Promise<JsonResponse | undefined>;
  /** Proxies an upgrade request, whether or not the target accepts the upgrade. */
  readonly upgrade: (
    message: IncomingMessage,
    socket: Duplex,
    head: Buffer,
    target: ProxyTarget,
  ) => Promise<JsonResponse | undefined>;
}

/** The headers of a request or response that are forwarded. */
function passedOn(message: IncomingMessage | Http2ServerRequest): OutgoingHttpHeaders {
  const own = (message.headers.connection ?? '').toLowerCase().split(',');
  const named = new Set(own.map((name) => name.trim()));
  const all = 'headersDistinct' in message ? message.headersDistinct : message.headers;
  return Object.fromEntries(
    Object.entries(all).filter(
      // In HTTP/2, the first line of HTTP/1.1 is replaced by headers that begin with a colon.
      ([name]) => !name.startsWith(':') && !NOT_PASSED_ON.has(name) && !named.has(name),
    ),
  );
}

/** Whether there is a body without a known length. */
const isFramed = (message: IncomingMessage | Http2ServerRequest): boolean =>
  'stream' in message
    ? !message.stream.endAfterHeaders && message.headers['content-length'] === undefined
    : message.headers['transfer-encoding'] !== undefined;

/** Headers that identify the user. An extension API server trusts them, so they must never come from a client. */
const IDENTITY = /^(x-remote-|impersonate-)/;
const PROTOCOLS = 'sec-websocket-protocol';

function requestHeaders(
  message: IncomingMessage | Http2ServerRequest,
  { server }: ProxyTarget,
): OutgoingHttpHeaders {
  const all = Object.entries(passedOn(message));
  const headers = {
    ...Object.fromEntries(all.filter(([name]) => server === undefined || !IDENTITY.test(name))),
    ...server?.identity,
  };
  // Like the Authorization header, a token among the subprotocols is not for the target.
  const offers = message.headers[PROTOCOLS]?.replace(TOKEN_PROTOCOL, '').replace(/^, */, '');
  delete headers[PROTOCOLS];
  if (offers) headers[PROTOCOLS] = offers;
  const host = message.headers.host ?? String(message.headers[':authority'] ?? '');
  const from = [headers['x-forwarded-for'], clientAddress(message.socket)].flat();
  return {
    ...headers,
    host,
    // A body without a length must be sent in chunks. Otherwise the target would take it for another request.
    ...(isFramed(message) ? { 'transfer-encoding': 'chunked' } : {}),
    'x-forwarded-for': from.filter((address) => address !== undefined).join(', '),
    'x-forwarded-host': host,
    'x-forwarded-proto': 'https',
    'x-forwarded-uri': message.url ?? '',
  };
}

/** Rewrites redirects to the target, so that they stay within the proxy. */
function responseHeaders(upstream: IncomingMessage, base: string): OutgoingHttpHeaders {
  const headers = passedOn(upstream);
  const { location } = upstream.headers;
  return location === undefined ? headers : { ...headers, location: throughProxy(location, base) };
}

async function passPage(page: IncomingMessage, to: Writable, base: string): Promise<void> {
  const stages = await linkRewriting(page, base);
  await pipeline([page, ...stages, to]).catch((error: Error) => to.destroy(error));
}

const queryOf = (message: IncomingMessage | Http2ServerRequest): string => {
  const url = message.url ?? '';
  const mark = url.indexOf('?');
  return mark < 0 ? '' : url.slice(mark);
};

const requestOf = (
  message: IncomingMessage | Http2ServerRequest,
  target: ProxyTarget,
  more: OutgoingHttpHeaders,
) => ({
  method: message.method ?? 'GET',
  path: `${target.path}${queryOf(message)}`,
  headers: { ...requestHeaders(message, target), ...more },
});

const unreachable = (why: string): JsonResponse =>
  refusal(unavailable(`error trying to reach service: ${why}`).status);

function fullPeerLost(): JsonResponse {
  const why =
    'this light peer lost its full peer during the request: a write may or may not have been applied';
  return refusal(statusOfError(new SkeinError('timeout', why)));
}

export function createHttpProxy(clock: Clock): HttpProxy {
  let proxied = 0;
  const agent = createServerAgent();

  /**
   * Connects to the target and sends the request. Resolves with the outgoing request, or with the reason for a failure.
   */
  const ask = async (
    message: IncomingMessage | Http2ServerRequest,
    target: ProxyTarget,
    more: OutgoingHttpHeaders,
  ): Promise<ClientRequest | JsonResponse> => {
    const { server, dial, isSecure } = target;
    const started = (options: RequestOptions): ClientRequest | JsonResponse => {
      try {
        return askHttp({ ...requestOf(message, target, more), ...options });
      } catch (error) {
        // HTTP/1.1 and HTTP/2 allow different headers, so some requests cannot be passed on.
        return refusal(
          badRequest(`the request cannot be proxied: ${asSkeinError(error).message}`).status,
        );
      }
    };
    if (server !== undefined && more['upgrade'] === undefined) {
      const options: ServerOptions = { agent, dial, server };
      return started(options);
    }
    const dialled = await dial();
    if (!dialled.ok && target.isFullPeer) return refusal(statusOfError(dialled.error));
    if (!dialled.ok) return unreachable(dialled.error.message);
    const plain = dialled.value;
    // Like Kubernetes, this does not verify the certificate of a pod, which has no known authority.
    const unverified = { servername: '', rejectUnauthorized: false };
    const connection = isSecure ? startTls(plain, server?.tls ?? unverified) : plain;
    connection.on('error', () => undefined);
    connection.once('close', () => plain.destroy());
    const asked = started({ createConnection: () => connection });
    if (!('destroy' in asked)) connection.destroy();
    return asked;
  };

  const bounded = async (
    { isFullPeer }: ProxyTarget,
    pass: () => Promise<JsonResponse | undefined>,
  ): Promise<JsonResponse | undefined> => {
    if (isFullPeer) return pass();
    if (proxied >= PROXIED_LIMIT) {
      const why = `${PROXIED_LIMIT} requests are already being proxied: try again in a second`;
      return refusal(tooManyRequests(why).status);
    }
    proxied++;
    return pass().finally(() => proxied--);
  };

  /** Aborts the request when no answer begins in time. */
  const limited = (asked: ClientRequest): void => {
    const late = clock.setTimer(RESPONSE_TIMEOUT_MS, () => {
      asked.destroy(new Error(`no response within ${RESPONSE_TIMEOUT_MS / 1_000} s`));
    });
    for (const event of ['response', 'upgrade', 'close']) asked.once(event, () => late.cancel());
  };

  const forward = async (
    whole: ServerMessage,
    target: ProxyTarget,
    isSecond = false,
  ): Promise<JsonResponse | undefined> => {
    const { request: message, response } = whole;
    const asked = await ask(message, target, {});
    if (!('destroy' in asked)) return asked;
    if (!target.isFullPeer) limited(asked);
    const isBare = !isFramed(message) && Number(message.headers['content-length'] ?? 0) === 0;
    if (isBare) asked.end();
    else message.pipe(asked);
    return new Promise((resolve) => {
      response.once('close', () => {
        asked.destroy();
        resolve(undefined);
      });
      asked.on('error', (error: NodeJS.ErrnoException) => {
        const isRead = isBare && ['GET', 'HEAD'].includes(message.method ?? '');
        const isCut = asked.reusedSocket && error.code === 'ECONNRESET';
        if (response.headersSent) response.destroy(error);
        // The target may close an idle connection just as it is reused, so a read is retried once.
        else if (isRead && isCut && !isSecond) resolve(forward(whole, target, true));
        else resolve(target.isFullPeer ? fullPeerLost() : unreachable(error.message));
      });
      asked.on('response', (upstream) => {
        const isPage = hasLinks(message.method, upstream);
        const { 'content-length': length, ...headers } = responseHeaders(upstream, target.base);
        const retained = isPage || length === undefined ? {} : { 'content-length': length };
        try {
          response.writeHead(upstream.statusCode ?? 502, { ...headers, ...retained });
        } catch (error) {
          // HTTP/2 cannot express some answers of HTTP/1.1, such as a repeated header or a status outside the
          // known classes.
          asked.destroy();
          return resolve(unreachable(`the response is malformed: ${asSkeinError(error).message}`));
        }
        // Clients may wait for the headers before they do anything.
        response.flushHeaders();
        // The response is incomplete, so the client's connection is reset too. Otherwise the response would look
        // complete. HTTP/2 needs the error for that: without one, the stream is closed with NO_ERROR.
        upstream.on('error', (error) => response.destroy(error));
        if (isPage) void passPage(upstream, response, target.base);
        else upstream.pipe(response);
      });
    });
  };

  return {
    forward: (message, target) => bounded(target, () => forward(message, target)),

    upgrade: (message, socket, head, target) =>
      bounded(target, async () => {
        const asked = await ask(message, target, {
          connection: 'Upgrade',
          upgrade: message.headers.upgrade ?? '',
        });
        if (!('destroy' in asked)) return asked;
        limited(asked);
        asked.end();
        return new Promise((resolve) => {
          socket.once('close', () => {
            asked.destroy();
            resolve(undefined);
          });
          asked.on('error', (error) => resolve(unreachable(error.message)));
          asked.on('upgrade', (upstream, connection, first) => {
            socket.write(headText(upstream, upstream.rawHeaders));
            if (head.length > 0) socket.unshift(head);
            if (first.length > 0) connection.unshift(first);
            socket.resume();
            void joinConnection(socket, connection).then(() => resolve(undefined));
          });
          asked.on('response', (upstream) => {
            const retained = Object.entries(responseHeaders(upstream, target.base)).flatMap(
              ([name, values]) => [values].flat().flatMap((value) => [name, String(value)]),
            );
            socket.write(headText(upstream, [...retained, 'connection', 'close']));
            upstream.on('error', () => socket.destroy()).pipe(socket);
          });
        });
      }),
  };
}

/** The first lines of an HTTP/1.1 answer as text, from alternating names and values. */
function headText(upstream: IncomingMessage, pairs: readonly string[]): string {
  const lines = [`HTTP/1.1 ${upstream.statusCode} ${upstream.statusMessage ?? ''}`];
  for (let at = 0; at + 1 < pairs.length; at += 2) lines.push(`${pairs[at]}: ${pairs[at + 1]}`);
  return `${lines.join('\r\n')}\r\n\r\n`;
}
