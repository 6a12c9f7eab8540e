// The server of `skein dashboard`: a proxy on loopback through which one browser calls peers as the kubeconfig's user.
//
//   link with a one-time code --redeemed by the page--> token --in each request--> the first peer that answers
//
// Browsers open six connections at most to a server without TLS, and a page has more watches than that. So long-running
// responses are sent over WebSockets, which have no such limit. The terminal's WebSocket is relayed to a peer's.

import { randomBytes, timingSafeEqual } from 'node:crypto';
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import type { Duplex } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { WebSocketServer, type WebSocket } from 'ws';
import type { Client, Request } from '../client/client.ts';
import { asFailure, refused } from '../shell/failure.ts';
import { EXEC_PROTOCOL, relayExec } from './application/exec-relay.ts';

const HOST = '127.0.0.1';
const ROOT = '/ui/';
/** Matches the page's files. `/ui/../api` does not match: it is an API path, which requires the token. */
const FILE = /^\/ui\/(?:\w+\.\w+)?$/;
const NONCE_BYTES = 24;
const BODY_LIMIT_BYTES = 3 * 1024 * 1024;
/** The timeout for a peer to begin its response. The doctor queries all machines first. */
const RESPONSE_TIMEOUT_MS = 60_000;
/** A stream that a peer refused closes with this code plus the HTTP status. */
const REFUSED_BASE = 4_000;
const BROKEN = 1_011;

/** The WebSocket subprotocol that is spoken, and the prefix of a second subprotocol that only carries the token. */
const SPOKEN = 'skein.lines';
const TOKEN_PREFIX = 'skein.token.';
/** The terminal passes the token as it does to a peer. */
const BEARER_PREFIX = 'base64url.bearer.authorization.k8s.io.';

/** The response headers that the page needs. */
const PASSED_HEADERS = [
  'cache-control',
  'content-security-policy',
  'content-type',
  'cross-origin-opener-policy',
  'cross-origin-resource-policy',
  'referrer-policy',
  'warning',
  'x-content-type-options',
];

export interface LocalServer {
  /** A URL that opens the dashboard once. */
  readonly link: () => string;
  readonly close: () => Promise<void>;
}

const newNonce = (): string => randomBytes(NONCE_BYTES).toString('base64url');

function isSame(given: string, known: string): boolean {
  const one = Buffer.from(given);
  const other = Buffer.from(known);
  return one.length === other.length && timingSafeEqual(one, other);
}

async function readBody(message: IncomingMessage): Promise<string> {
  const chunks: Buffer[] = [];
  let length = 0;
  for await (const chunk of message as AsyncIterable<Buffer>) {
    length += chunk.length;
    if (length > BODY_LIMIT_BYTES) throw refused(`The body exceeds ${BODY_LIMIT_BYTES} bytes.`);
    chunks.push(chunk);
  }
  return Buffer.concat(chunks).toString('utf8');
}

function say(response: ServerResponse, status: number, message: string): void {
  response.writeHead(status, { 'content-type': 'application/json', 'cache-control': 'no-store' });
  response.end(JSON.stringify({ kind: 'Status', status: 'Failure', code: status, message }));
}

const single = (value: string | string[] | undefined): string | undefined =>
  Array.isArray(value) ? value.join(', ') : value;

async function requestOf(message: IncomingMessage): Promise<Request> {
  const text = await readBody(message);
  const { accept, 'content-type': contentType } = message.headers;
  return {
    method: message.method ?? 'GET',
    path: message.url ?? '/',
    timeoutMs: RESPONSE_TIMEOUT_MS,
    isOfAllZones: message.headers['skein-zones'] === 'all',
    ...(accept !== undefined && { accept }),
    ...(contentType !== undefined && { contentType }),
    ...(text !== '' && { text }),
  };
}

async function listen(server: Server, port: number): Promise<number> {
  await new Promise<void>((resolve, reject) => {
    server.once('error', (error: NodeJS.ErrnoException) => {
      const why = error.code === 'EADDRINUSE' ? 'the port is in use' : error.message;
      reject(refused(`Cannot listen on ${HOST}:${port}: ${why}. Omit --port to use a free one.`));
    });
    server.listen(port, HOST, resolve);
  });
  return (server.address() as AddressInfo).port;
}

/** Relays the peer's response as WebSocket messages, with backpressure. */
async function tell(socket: WebSocket, client: Client, message: IncomingMessage): Promise<void> {
  const ended = new AbortController();
  socket.once('close', () => ended.abort());
  socket.on('error', () => socket.terminate());
  try {
    const path = message.url ?? '/';
    const upstream = await client.answer({ path, accept: '*/*' }, ended.signal);
    const status = upstream.statusCode ?? 0;
    if (status !== 200) {
      upstream.resume();
      socket.close(REFUSED_BASE + status);
      return;
    }
    upstream.setEncoding('utf8');
    for await (const text of upstream as AsyncIterable<string>) {
      await new Promise((sent) => socket.send(text, sent));
    }
    socket.close();
  } catch {
    // The peer or the browser has disconnected. The browser reconnects if the page is still open.
    socket.close(BROKEN);
  }
}

function tokenIn(offers: readonly string[]): string {
  const after = (prefix: string): string | undefined =>
    offers.find((one) => one.startsWith(prefix))?.slice(prefix.length);
  return after(TOKEN_PREFIX) ?? Buffer.from(after(BEARER_PREFIX) ?? '', 'base64url').toString();
}

/** Starts the server. With port 0 the system chooses one. */
export async function startLocalServer(client: Client, wantedPort: number): Promise<LocalServer> {
  const token = newNonce();
  const nonces = new Set<string>();
  const sockets = new WebSocketServer({
    noServer: true,
    handleProtocols: (offers) => (offers.has(EXEC_PROTOCOL) ? EXEC_PROTOCOL : SPOKEN),
  });
  const server = createServer();
  const port = await listen(server, wantedPort);
  /** Prevents DNS rebinding: under another host name, a foreign page would have the same origin as this server. */
  const isMeant = ({ headers }: IncomingMessage): boolean =>
    headers.host === `${HOST}:${port}` || headers.host === `localhost:${port}`;

  const serve = async (message: IncomingMessage, response: ServerResponse): Promise<void> => {
    if (!isMeant(message)) return say(response, 421, `the dashboard is at http://${HOST}:${port}`);
    const { url = '/', method = 'GET' } = message;
    if (url === '/') return void response.writeHead(307, { location: ROOT }).end();
    if (url === `${ROOT}session` && method === 'POST') {
      const isGood = nonces.delete(await readBody(message));
      if (!isGood)
        return say(response, 403, 'this link was already used: press Enter in the terminal');
      response.writeHead(200, { 'content-type': 'text/plain', 'cache-control': 'no-store' });
      return void response.end(token);
    }
    const isOpen = FILE.test(url) && (method === 'GET' || method === 'HEAD');
    const given = message.headers.authorization?.replace(/^Bearer /, '') ?? '';
    if (!isOpen && !isSame(given, token)) {
      return say(response, 401, 'press Enter in the terminal of `skein dashboard` for a new link');
    }
    const gone = new AbortController();
    response.once('close', () => gone.abort());
    const upstream = await client.answer(await requestOf(message), gone.signal);
    const passed = PASSED_HEADERS.flatMap((name) => {
      const value = single(upstream.headers[name]);
      return value === undefined ? [] : [[name, value] as const];
    });
    response.writeHead(upstream.statusCode ?? 502, Object.fromEntries(passed));
    // Either side may end first.
    await pipeline(upstream, response).catch(() => response.destroy());
  };

  server.on('request', (message, response) => {
    serve(message, response).catch((error: unknown) => {
      if (response.headersSent) response.destroy();
      else say(response, 502, asFailure(error).message);
    });
  });
  server.on('upgrade', (message: IncomingMessage, socket: Duplex, head: Buffer) => {
    socket.on('error', () => socket.destroy());
    const offers = (message.headers['sec-websocket-protocol'] ?? '').split(/, */);
    const { host, origin = `http://${host}` } = message.headers;
    const isAllowed = isMeant(message) && isSame(tokenIn(offers), token);
    if (!isAllowed || origin !== `http://${host}`) {
      const status = isAllowed ? '403 Forbidden' : '401 Unauthorized';
      socket.end(`HTTP/1.1 ${status}\r\nConnection: close\r\n\r\n`);
      return;
    }
    sockets.handleUpgrade(message, socket, head, (opened) => {
      if (opened.protocol === SPOKEN) void tell(opened, client, message);
      else relayExec(opened, client, message.url ?? '/');
    });
  });

  return {
    link: () => {
      const nonce = newNonce();
      nonces.add(nonce);
      return `http://${HOST}:${port}${ROOT}#word=${nonce}`;
    },
    close: async () => {
      for (const socket of sockets.clients) socket.terminate();
      const closed = new Promise((resolve) => server.close(resolve));
      server.closeAllConnections();
      await closed;
    },
  };
}
