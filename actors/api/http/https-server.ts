// The API's HTTPS server: HTTP/2 and HTTP/1.1, upgrades for exec, attach and port-forward, replaceable certificates.
//
//   listening --close()--> draining: no new connections, watches and logs end --all gone or grace over--> closed

import { createSecureServer, type Http2SecureServer, type SecureServerOptions } from 'node:http2';
import type { Server } from 'node:https';
import type { AddressInfo, Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import type { TLSSocket } from 'node:tls';
import { formatHostPort } from '../../../mesh/index.ts';
import { packageText, SkeinError, type Clock, type Logger } from '../../../runtime/index.ts';
import type { ApiHandler } from '../api-server.ts';
import { StatusError } from '../status.ts';
import { warningHeader } from '../reads/revisions.ts';
import { acceptedAuthorities, createCertificateReader } from './client-certificate.ts';
import type { ClientAuthorities } from './client-certificate.ts';
import { createDashboardPages } from './dashboard-pages.ts';
import { proxyToZones, type OtherZones } from './zone-proxy.ts';
import type { KubeletListener } from './kubelet-listener.ts';
import { createRequestReader, type ReadRequest } from './request-reader.ts';
import { HTTP2_LIMITS, limitStream, trackSessions } from './http2-sessions.ts';
import { createRequestServer } from './request-server.ts';
import { isHttp2, serverMessage } from './server-message.ts';
import { apiWarning } from '../warning-codes.ts';

const CONNECTIONS_LIMIT = 10_000;
const HEADER_LIMIT_BYTES = 32 * 1024;
const HEADERS_LIMIT = 100;
/**
 * The time limits for a client's headers and for its whole request, how often they are checked, and the limit for the
 * TLS handshake.
 */
const HEADERS_TIMEOUT_MS = 10_000;
const REQUEST_TIMEOUT_MS = 60_000;
const CHECK_INTERVAL_MS = 2_000;
const HANDSHAKE_TIMEOUT_MS = 10_000;
/** A connection without requests is closed after this time. */
const IDLE_TIMEOUT_MS = 120_000;
/** A client that reads none of its waiting data for this long is disconnected. */
const STALL_TIMEOUT_MS = 60_000;
/** How long a client has to read the last response of a connection, while it may still be sending. */
const LINGER_MS = 1_000;
/** The TCP keep-alive interval, which detects idle clients that have disconnected. */
const KEEP_ALIVE_MS = 30_000;

/** Certificates and keys as PEM texts. */
export interface TlsMaterial extends ClientAuthorities {
  readonly key: string;
  /** The serving certificate, with intermediate certificates if there are any. */
  readonly certificate: string;
}

export interface ApiServerOptions {
  readonly host: string;
  /** With 0 the system chooses a port. */
  readonly port: number;
  readonly tls: TlsMaterial;
  readonly gateway: ApiHandler;
  readonly clock: Clock;
  readonly log: Logger;
  /** A warning for clients with a certificate of the authority with this common name. */
  readonly warningFor?: (issuer: string) => string | undefined;
  /** The kubelet port of this peer's node, whose connections this server also serves. */
  readonly kubelet?: { readonly node: string; readonly listener: KubeletListener };
  /** Where to proxy connections whose SNI names another zone. Default: there are no other zones. */
  readonly zones?: OtherZones;
  /**
   * The memory of this process, of which a part may hold unsent data for slow clients. Default: all that is available.
   */
  readonly memoryBytes?: number;
  /** Default: 10 s. */
  readonly handshakeTimeoutMs?: number;
}

export interface ApiServer {
  readonly host: string;
  readonly port: number;
  /** Applies to new connections; open connections continue. Throws `invalid` if certificate and key do not match. */
  readonly replaceCertificate: (tls: TlsMaterial) => void;
  /** Ends watches and logs, lets running requests finish, and closes the remaining connections after `graceMs`. */
  readonly close: (graceMs: number) => Promise<void>;
}

const secureContext = ({ key, certificate, ...authorities }: TlsMaterial) => ({
  key,
  cert: certificate,
  ca: acceptedAuthorities(authorities, certificate),
  minVersion: 'TLSv1.2' as const,
});

function listenError(error: NodeJS.ErrnoException, host: string, port: number): SkeinError {
  const at = host === '::' ? `port ${port}` : formatHostPort({ host, port });
  const remedy = 'choose another with --api-listen HOST:PORT';
  const text =
    error.code === 'EADDRINUSE'
      ? `cannot listen on ${at}: another program uses this port; stop it or ${remedy}`
      : error.code === 'EACCES'
        ? `cannot listen on ${at}: not permitted; ports below 1024 need root, or ${remedy}`
        : error.code === 'EADDRNOTAVAIL'
          ? `cannot listen on ${at}: this machine has no such address; ${remedy}`
          : `cannot listen on ${at}: ${error.message}`;
  return new SkeinError('unavailable', text, { host, port }, error);
}

/** Node's HTTP/2 server also accepts the options of its HTTP/1.1 part, although the types do not say so. */
type BothServer = Http2SecureServer &
  Pick<
    Server,
    'maxHeadersCount' | 'headersTimeout' | 'requestTimeout' | 'keepAliveTimeout' | 'timeout'
  > & { connectionsCheckingInterval: number; maxHeaderSize: number };

async function listen(server: BothServer, host: string, port: number): Promise<void> {
  await new Promise<void>((resolve, reject) => {
    const onError = (error: Error): void => reject(listenError(error, host, port));
    server.once('error', onError);
    server.listen({ host, port }, () => {
      server.off('error', onError);
      resolve();
    });
  });
}

function limit(server: BothServer, clock: Clock): void {
  server.maxHeaderSize = HEADER_LIMIT_BYTES;
  server.maxConnections = CONNECTIONS_LIMIT;
  server.maxHeadersCount = HEADERS_LIMIT;
  server.headersTimeout = HEADERS_TIMEOUT_MS;
  server.requestTimeout = REQUEST_TIMEOUT_MS;
  server.connectionsCheckingInterval = CHECK_INTERVAL_MS;
  server.keepAliveTimeout = IDLE_TIMEOUT_MS;
  server.timeout = STALL_TIMEOUT_MS;
  // A watch may be silent for long; a client counts as stalled only when data is waiting for it.
  server.on('timeout', (socket: Partial<Socket>) => {
    if ((socket.writableLength ?? 0) > 0) socket.destroy?.();
  });
  server.on('secureConnection', (socket) => {
    socket.setKeepAlive(true, KEEP_ALIVE_MS);
    socket.setNoDelay(true);
    if (socket.alpnProtocol === 'h2') return;
    readInTurn(socket);
    // Node calls this after the response to a request with `Connection: close`, whose body may not have been read.
    socket.destroySoon = () => void socket.end(() => linger(socket, clock));
  });
  // Node also reports a TLS handshake that times out as a `clientError`, and lets it continue. If it then completed for
  // HTTP/2 while the response below was queued, Node would abort the process.
  server.prependListener('tlsClientError', (_error, socket) => socket.destroy());
  const refused = new WeakSet<Duplex>();
  server.on('clientError', (error: NodeJS.ErrnoException, socket: Duplex) => {
    // The rest of a refused request causes further errors. Closing the socket meanwhile would discard the response.
    if (refused.has(socket)) return;
    if (!socket.writable) return void socket.destroy();
    refused.add(socket);
    socket.end(error.code === 'HPE_HEADER_OVERFLOW' ? headersTooLarge() : BAD_REQUEST);
    linger(socket, clock);
  });
}

/** Closing a socket with unread data resets it, and the client would lose the response. */
function linger(socket: Duplex, clock: Clock): void {
  if (socket.destroyed) return;
  const timer = clock.setTimer(LINGER_MS, () => socket.destroy());
  socket.once('close', () => timer.cancel());
}

const BAD_REQUEST = 'HTTP/1.1 400 Bad Request\r\nConnection: close\r\n\r\n';

function headersTooLarge(): string {
  const text = `the path and headers of the request are over the limit of ${HEADER_LIMIT_BYTES} bytes`;
  const body = JSON.stringify(new StatusError(431, 'RequestEntityTooLarge', text).status);
  return [
    'HTTP/1.1 431 Request Header Fields Too Large',
    'Connection: close',
    'Content-Type: application/json',
    `Content-Length: ${body.length}`,
    '',
    body,
  ].join('\r\n');
}

/**
 * Node's HTTP/1.1 parser reads from TLS directly, past the socket, and so ignores the socket's pauses. A request that
 * arrives while an answer is being sent would be broken off. A listener for the socket's data makes the parser respect
 * the pauses.
 */
function readInTurn(socket: Socket): void {
  const listener = (): void => undefined;
  socket.on('data', listener).off('data', listener);
}

const markingKubelet =
  (read: ReadRequest, { kubelet, port }: ApiServerOptions): ReadRequest =>
  (message) => {
    const { localPort } = message.socket;
    const isKubelet = localPort === kubelet?.listener.port && localPort !== port;
    return kubelet !== undefined && isKubelet
      ? { ...read(message), kubeletOf: kubelet.node }
      : read(message);
  };

/** Opens the socket. Throws `unavailable` when the address cannot be used, and `invalid` for bad certificates. */
export async function startHttpsServer(options: ApiServerOptions): Promise<ApiServer> {
  const { log, clock, handshakeTimeoutMs = HANDSHAKE_TIMEOUT_MS } = options;
  let { tls } = options;
  const certificates = createCertificateReader(() => tls);
  const readRequest = markingKubelet(createRequestReader(clock, certificates.user), options);
  const pages = createDashboardPages(packageText);
  const { serve, upgrade, endStreams } = createRequestServer({ ...options, readRequest, pages });

  let server: BothServer;
  try {
    server = createSecureServer({
      ...secureContext(tls),
      ...HTTP2_LIMITS,
      allowHTTP1: true,
      requestCert: true,
      rejectUnauthorized: false,
      handshakeTimeout: handshakeTimeoutMs,
    } as SecureServerOptions) as BothServer;
  } catch (error) {
    throw new SkeinError('invalid', 'the serving key or certificate cannot be read', {}, error);
  }
  limit(server, clock);
  const connections = trackSessions(server);
  const { zones } = options;
  const endProxied =
    zones && proxyToZones(server, { zones, clock, log, helloMs: handshakeTimeoutMs });
  server.on('request', (request, response) => {
    const message = serverMessage(request, response);
    if (isHttp2(message)) limitStream(message.response, STALL_TIMEOUT_MS);
    const warning = options.warningFor?.(certificates.issuer(request.socket as TLSSocket) ?? '');
    if (warning !== undefined)
      response.setHeader('warning', warningHeader(apiWarning('old-certificate', warning)));
    serve(message);
  });
  server.on('upgrade', (message, socket, head) => upgrade.accept(message, socket, head));
  await listen(server, options.host, options.port);
  server.on('error', (error) => log.error('the API socket failed', { why: error.message }));
  options.kubelet?.listener.serve((socket) => server.emit('connection', socket));
  const { address, port } = server.address() as AddressInfo;

  return {
    host: address,
    port,
    replaceCertificate: (next) => {
      try {
        server.setSecureContext(secureContext(next));
        tls = next;
      } catch (error) {
        throw new SkeinError('invalid', 'the new key or certificate cannot be read', {}, error);
      }
    },
    close: async (graceMs) => {
      const closed = new Promise<void>((resolve) => server.close(() => resolve()));
      options.kubelet?.listener.close();
      endStreams();
      upgrade.close();
      connections.close();
      const timer = clock.setTimer(graceMs, () => {
        upgrade.terminate();
        connections.terminate();
        endProxied?.();
      });
      await closed;
      timer.cancel();
      // The server does not wait for connections to the kubelet port.
      connections.terminate();
    },
  };
}
