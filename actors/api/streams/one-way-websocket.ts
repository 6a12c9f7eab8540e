// Sends a log or a watch over a WebSocket: a log as its bytes arrive, a watch with one message per event.

import type { WebSocket } from 'ws';
import type { ApiResponse, EventSink } from '../request/api-request.ts';
import { isEncoded, LENGTH_BYTES } from '../protobuf/frames.ts';
import { bytesOfEvent } from '../watch/wire.ts';
import { CLOSE, sendAll } from './channel-socket.ts';
import { cannotAgree, offersOf, upgradeRequired } from './stream-transport.ts';

/** A streaming response, which continues until one side ends it. */
export type StreamingResponse = Extract<ApiResponse, { type: 'stream' | 'watch' }>;

/** The names of the message formats that clients may request. Clients that name none get bytes. */
const IN_BASE64 = 'base64.binary.k8s.io';
const ONE_WAY_PROTOCOLS = ['binary.k8s.io', IN_BASE64];

/** The most unsent bytes for one watcher. A watcher that lags further is disconnected and must restart its watch. */
const BACKLOG_BYTES = 16 * 1024 * 1024;

/** Throws 400 if the request upgrades to something else, and 403 if client and server have no protocol in common. */
export function oneWayProtocol(headers: Readonly<Record<string, string | undefined>>): string {
  if (headers['upgrade']?.toLowerCase() !== 'websocket') throw upgradeRequired();
  const offers = offersOf(headers['sec-websocket-protocol']);
  const protocol =
    offers.length === 0 ? '' : ONE_WAY_PROTOCOLS.find((name) => offers.includes(name));
  if (protocol === undefined) throw cannotAgree(offers, ONE_WAY_PROTOCOLS);
  return protocol;
}

/** Runs until everything is sent or the client is gone. */
export async function streamToWebSocket(
  socket: WebSocket,
  response: StreamingResponse,
  protocol: string,
): Promise<void> {
  socket.on('error', () => socket.terminate());
  if (response.type === 'watch') {
    const stop = response.start(eventsTo(socket));
    socket.once('close', stop);
    return;
  }
  const toMessage = (chunk: Buffer | string): Buffer | string =>
    protocol === IN_BASE64 ? Buffer.from(chunk).toString('base64') : Buffer.from(chunk);
  await sendAll(socket, response.stream, toMessage);
  if (response.stream.readableEnded) socket.close(CLOSE.normal);
  else socket.close(CLOSE.internalError, 'the stream was interrupted');
}

function eventsTo(socket: WebSocket): EventSink {
  let sent: Promise<void> = Promise.resolve();
  return {
    event: (event) => {
      if (socket.readyState !== socket.OPEN) return false;
      if (socket.bufferedAmount > BACKLOG_BYTES) {
        socket.terminate();
        return false;
      }
      sent = new Promise((resolve) => {
        const { whole } = bytesOfEvent(event);
        // A WebSocket message has its own length, so the protobuf frame's length prefix is omitted.
        const binary = isEncoded(event.object);
        socket.send(binary ? whole.subarray(LENGTH_BYTES) : whole, { binary }, () => resolve());
      });
      return true;
    },
    ready: async () => {
      await sent;
      if (socket.readyState !== socket.OPEN) throw new Error('the watch client has disconnected');
    },
    end: () => socket.close(CLOSE.normal),
  };
}
