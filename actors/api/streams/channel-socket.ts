// Shared code of the WebSocket channel protocols: back-pressure, close codes, conversion to bytes.

import type { Readable } from 'node:stream';
import type { RawData, WebSocket } from 'ws';
import { frame, packed, type ChannelProtocol } from './channel-protocol.ts';

/** When this many bytes wait for the client, no more output is read. */
const HIGH_WATER_BYTES = 1024 * 1024;

/** WebSocket close codes (RFC 6455 section 7.4.1). */
export const CLOSE = {
  normal: 1000,
  goingAway: 1001,
  protocolError: 1002,
  internalError: 1011,
} as const;

/** A message as a single Buffer. */
export const bytesOf = (data: RawData): Buffer =>
  Array.isArray(data) ? Buffer.concat(data) : Buffer.from(data as Uint8Array);

/** Sends `output` on a channel. Resolves at its end. */
export const sendOutput = (
  socket: WebSocket,
  channel: number,
  output: Readable,
  protocol: ChannelProtocol,
): Promise<void> => sendAll(socket, output, (chunk) => packed(frame(channel, chunk), protocol));

/** Sends all of `output`, and converts each piece with `toMessage`. Resolves when the output has ended. */
export function sendAll(
  socket: WebSocket,
  output: Readable,
  toMessage: (chunk: Buffer | string) => Buffer | string,
): Promise<void> {
  return new Promise((resolve) => {
    output.on('data', (chunk: Buffer | string) => {
      socket.send(toMessage(chunk), () => {
        if (socket.bufferedAmount < HIGH_WATER_BYTES) output.resume();
      });
      if (socket.bufferedAmount >= HIGH_WATER_BYTES) output.pause();
    });
    output.once('end', resolve);
    output.once('close', resolve);
    output.once('error', () => resolve());
    if (output.destroyed) resolve();
  });
}

/** Reads data and drops it. */
export const discard = async (output: Readable): Promise<void> => {
  output.on('error', () => undefined);
  output.resume();
};
