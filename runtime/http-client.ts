// Sends one HTTP request and reads its response. For services outside the cluster, use `external-http.ts`.

import { request as httpRequest, type ClientRequest, type IncomingMessage } from 'node:http';
import { request as httpsRequest, type RequestOptions } from 'node:https';
import { Socket } from 'node:net';
import { Duplex } from 'node:stream';
import { connect as connectTls, type ConnectionOptions, type TLSSocket } from 'node:tls';
import type { Clock } from './clock.ts';
import { asSkeinError, failed, ok, SkeinError, type Result } from './errors.ts';

const MIB = 1024 ** 2;

export interface HttpRequest extends RequestOptions {
  readonly body?: string | Uint8Array | undefined;
  /** The request, or its response, fails if the connection is silent for this long. */
  readonly idleTimeoutMs?: number;
  readonly onSocket?: (socket: Socket) => void;
}

export interface HttpResponse {
  readonly status: number;
  readonly headers: Readonly<Record<string, string | readonly string[] | undefined>>;
  readonly body: Buffer;
}

/** The bytes of a socket, without the handle through which Node looks at the kernel's buffer. */
function streamOf(socket: Socket): Duplex {
  const stream = new Duplex({
    read: () => void socket.resume(),
    write: (chunk: Buffer, _encoding, done) => void socket.write(chunk, done),
  });
  socket.allowHalfOpen = true;
  socket.on('data', (chunk) => void (stream.push(chunk) || socket.pause()));
  socket.on('end', () => stream.push(null));
  socket.on('error', (error) => stream.destroy(error));
  socket.on('close', () => void (socket.readableEnded || stream.destroy()));
  return stream.on('finish', () => socket.end());
}

/** Starts TLS over an open connection, for an HTTP request. Closing either closes the other. */
export function startHttpTls(plain: Duplex, options: ConnectionOptions): TLSSocket {
  // Node fails a request whose socket has unread bytes in the kernel, even if they are a quick server's handshake.
  const socket = plain instanceof Socket ? streamOf(plain) : plain;
  const connection = connectTls({ ...options, socket });
  // An agent would reuse a connection that only the server has closed.
  connection.allowHalfOpen = false;
  connection.on('error', () => undefined);
  connection.once('close', () => plain.destroy());
  return connection;
}

/** Resolves when the response headers have arrived. Follows no redirect. Options override the parts of `url`. */
export function sendHttpRequest(
  url: URL,
  { body, onSocket, idleTimeoutMs, ...options }: HttpRequest,
): Promise<IncomingMessage> {
  return new Promise((resolve, reject) => {
    const request = (url.protocol === 'https:' ? httpsRequest : httpRequest)(url, options);
    if (idleTimeoutMs !== undefined) endWhenIdle(request, idleTimeoutMs);
    if (onSocket !== undefined) request.once('socket', onSocket);
    request.on('error', reject).once('response', resolve).end(body);
  });
}

function endWhenIdle(request: ClientRequest, timeoutMs: number): void {
  let open: ClientRequest | IncomingMessage = request;
  request.once('response', (response) => (open = response));
  // The request's own timeout would begin only once it is connected.
  request.once('socket', (socket) => socket.setTimeout(timeoutMs));
  request.setTimeout(timeoutMs, () => {
    open.destroy(new SkeinError('timeout', `no data for ${timeoutMs / 1_000} s`));
  });
}

/** Reads the whole body. Throws too-large. */
export async function readHttpResponse(
  response: IncomingMessage,
  limitBytes: number,
): Promise<HttpResponse> {
  // One buffer that doubles in size. A list of chunks could use far more memory, since each chunk may hold a single
  // byte.
  let body = Buffer.alloc(0);
  let bytes = 0;
  for await (const chunk of response as AsyncIterable<Buffer>) {
    const at = bytes;
    bytes += chunk.length;
    if (bytes > limitBytes) {
      const limit = limitBytes % MIB === 0 ? `${limitBytes / MIB} MiB` : `${limitBytes} bytes`;
      throw new SkeinError('too-large', `the response is longer than ${limit}`);
    }
    if (bytes > body.length) body = Buffer.concat([body], Math.min(2 * bytes, limitBytes));
    chunk.copy(body, at);
  }
  const { statusCode: status = 0, headers } = response;
  return { status, headers, body: body.subarray(0, bytes) };
}

/** Runs an exchange, and aborts it at the timeout. Errors: timeout, and whatever the exchange throws. */
export function withHttpTimeout<T>(
  clock: Clock,
  timeoutMs: number,
  exchange: (signal: AbortSignal) => Promise<T>,
): Promise<Result<T>> {
  const abort = new AbortController();
  return new Promise((resolve) => {
    const timer = clock.setTimer(timeoutMs, () => {
      resolve(failed(new SkeinError('timeout', `no response within ${timeoutMs / 1_000} s`)));
      abort.abort();
    });
    void exchange(abort.signal)
      .then(ok, (error: unknown) => failed(asSkeinError(error)))
      .then((result) => {
        timer.cancel();
        resolve(result);
      });
  });
}
