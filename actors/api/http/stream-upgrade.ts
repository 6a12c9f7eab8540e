// Upgrades a request for exec, attach or port-forward to a WebSocket or a SPDY session, once the API server allows it.

import type { Duplex } from 'node:stream';
import { STATUS_CODES, type IncomingMessage } from 'node:http';
import { createWebSocketStream, WebSocketServer, type ServerOptions, type WebSocket } from 'ws';
import { asSkeinError, type Clock, type Logger } from '../../../runtime/index.ts';
import type { ApiHandler } from '../api-server.ts';
import { refusal, type ApiResponse, type OpenConnection } from '../request/api-request.ts';
import { tooManyRequests } from '../status.ts';
import { CLOSE } from '../streams/channel-socket.ts';
import { bridgeCommandSpdy } from '../streams/command-spdy.ts';
import { bridgeCommand } from '../streams/command-websocket.ts';
import type { PodConnection } from '../streams/pod-connection.ts';
import { forwardPortsChannels } from '../streams/port-forward-channels.ts';
import { forwardPortsSpdy } from '../streams/port-forward-spdy.ts';
import { LAST_READ_MS } from '../streams/stream-transport.ts';
import { streamToWebSocket } from '../streams/one-way-websocket.ts';
import type { HttpProxy } from './http-proxy.ts';
import type { ReadRequest } from './request-reader.ts';

/** The largest message from a client; kubectl sends at most 32 KiB. */
const MESSAGE_LIMIT_BYTES = 1024 * 1024;

/** The most upgraded connections of one peer's API. */
const SESSIONS_LIMIT = 256;

/** A ping detects an unnoticed disconnect: when it cannot be sent, the connection breaks. */
const PING_INTERVAL_MS = 30_000;

/** The library has `closeTimeout`; its published types do not. */
const WEB_SOCKETS: ServerOptions & { readonly closeTimeout: number } = {
  noServer: true,
  maxPayload: MESSAGE_LIMIT_BYTES,
  perMessageDeflate: false,
  closeTimeout: LAST_READ_MS,
};

export interface StreamUpgradeOptions {
  readonly gateway: ApiHandler;
  readonly proxy: HttpProxy;
  readonly clock: Clock;
  readonly log: Logger;
  readonly readRequest: ReadRequest;
}

export interface StreamUpgrade {
  readonly accept: (message: IncomingMessage, socket: Duplex, head: Buffer) => void;
  /** Asks all clients to disconnect. */
  readonly close: () => void;
  /** Closes all connections at once. */
  readonly terminate: () => void;
}

/** Sends an HTTP answer on a socket that is not upgraded. */
function refuse(socket: Duplex, response: ApiResponse): void {
  const body = response.type === 'json' ? JSON.stringify(response.body) : '';
  const head = [
    `HTTP/1.1 ${response.status} ${STATUS_CODES[response.status] ?? ''}`,
    'Content-Type: application/json',
    `Content-Length: ${Buffer.byteLength(body)}`,
    'Connection: close',
  ].join('\r\n');
  socket.end(`${head}\r\n\r\n${body}`);
}

const spdyAgreement = (protocol: string): string =>
  [
    'HTTP/1.1 101 Switching Protocols',
    'Connection: Upgrade',
    'Upgrade: SPDY/3.1',
    `X-Stream-Protocol-Version: ${protocol}`,
    '',
    '',
  ].join('\r\n');

export function createStreamUpgrade({
  gateway,
  proxy,
  clock,
  readRequest,
  log,
}: StreamUpgradeOptions): StreamUpgrade {
  /** The open sockets, each with a function that asks its client to disconnect. */
  const sessions = new Map<Duplex, () => void>();
  // The subprotocol is chosen before the handshake. The WebSocket library rejects the tunnel's protocol name, which
  // contains a slash. So the request header is hidden from the library, and the response header is added by hand.
  const webSockets = new WebSocketServer(WEB_SOCKETS);

  const handshake = (
    message: IncomingMessage,
    socket: Duplex,
    head: Buffer,
    protocol: string,
    ready: (webSocket: WebSocket) => Promise<unknown>,
  ): void => {
    delete message.headers['sec-websocket-protocol'];
    const agree = (headers: string[], asked: IncomingMessage): void => {
      if (asked === message && protocol !== '') headers.push(`Sec-WebSocket-Protocol: ${protocol}`);
    };
    webSockets.on('headers', agree);
    webSockets.handleUpgrade(message, socket, head, (webSocket) => {
      sessions.set(socket, () => webSocket.close(CLOSE.goingAway));
      const ping = (): void => {
        webSocket.ping();
        timer = clock.setTimer(PING_INTERVAL_MS, ping);
      };
      let timer = clock.setTimer(PING_INTERVAL_MS, ping);
      webSocket.once('close', () => timer.cancel());
      ready(webSocket).catch((error: unknown) => {
        log.warn('stream session failed', { why: asSkeinError(error).message });
        webSocket.terminate();
      });
    });
    webSockets.off('headers', agree);
  };
  /** Serves a SPDY session, and logs when a client does not speak SPDY. */
  const spdy = async (served: Promise<string | undefined>): Promise<void> => {
    const why = await served;
    if (why !== undefined) log.warn('a SPDY client violated the protocol', { why });
  };
  const agreeSpdy = (socket: Duplex, head: Buffer, protocol: string): void => {
    socket.write(spdyAgreement(protocol));
    if (head.length > 0) socket.unshift(head);
  };

  const connect = (
    outcome: PodConnection,
    message: IncomingMessage,
    socket: Duplex,
    head: Buffer,
  ): void => {
    const { transport } = outcome;
    if (outcome.type === 'command') {
      const { session, streams } = outcome;
      // A failed handshake closes the socket.
      socket.once('close', session.kill);
      if (outcome.transport.type === 'spdy') {
        const { protocol } = outcome.transport;
        agreeSpdy(socket, head, protocol);
        void spdy(bridgeCommandSpdy(socket, { session, streams, protocol, clock }));
        return;
      }
      const { protocol } = outcome.transport;
      const userAgent = message.headers['user-agent'];
      handshake(message, socket, head, protocol, (webSocket) =>
        bridgeCommand(webSocket, { session, streams, protocol, userAgent, clock }),
      );
      return;
    }
    const { dial, ports } = outcome;
    switch (transport.type) {
      case 'spdy':
        agreeSpdy(socket, head, transport.protocol);
        void spdy(forwardPortsSpdy(socket, dial, clock));
        return;
      case 'tunnel':
        handshake(message, socket, head, transport.protocol, (webSocket) =>
          spdy(forwardPortsSpdy(createWebSocketStream(webSocket), dial, clock)),
        );
        return;
      case 'channels':
        handshake(message, socket, head, transport.protocol, (webSocket) =>
          forwardPortsChannels(webSocket, ports, dial, transport.protocol),
        );
        return;
    }
  };

  const open = async (message: IncomingMessage, socket: Duplex, head: Buffer): Promise<void> => {
    const connection: OpenConnection = {
      cut: () => socket.destroy(),
      onClose: (closed) => (socket.destroyed ? closed() : socket.once('close', closed)),
    };
    const outcome = await gateway.upgrade({ ...readRequest(message), connection });
    if (socket.destroyed) outcome.ended?.();
    else if (outcome.ended !== undefined) socket.once('close', outcome.ended);
    if (outcome.type === 'refused') refuse(socket, outcome.response);
    else if (outcome.type === 'proxy') {
      const refused = await proxy.upgrade(message, socket, head, outcome.target);
      if (refused !== undefined) refuse(socket, refused);
    } else if (outcome.type === 'told') {
      const { told, protocol } = outcome;
      // If the handshake fails, only the socket's close event reports it, and the stream must end then.
      if (told.type === 'stream') socket.once('close', () => told.stream.destroy());
      handshake(message, socket, head, protocol, (webSocket) =>
        streamToWebSocket(webSocket, told, protocol),
      );
    } else if (!socket.destroyed) connect(outcome, message, socket, head);
    else if (outcome.type === 'command') outcome.session.kill();
  };

  return {
    accept: (message, socket, head) => {
      socket.on('error', () => socket.destroy());
      if (sessions.size >= SESSIONS_LIMIT) {
        const why = `${SESSIONS_LIMIT} upgraded connections are open: close one first`;
        refuse(socket, refusal(tooManyRequests(why).status));
        return;
      }
      sessions.set(socket, () => socket.destroy());
      socket.once('close', () => sessions.delete(socket));
      open(message, socket, head).catch((error: unknown) => {
        log.error('upgrade failed', { why: asSkeinError(error).message });
        socket.destroy();
      });
    },
    close: () => {
      for (const ask of sessions.values()) ask();
    },
    terminate: () => {
      for (const socket of sessions.keys()) socket.destroy();
    },
  };
}
