// Port forwarding over WebSocket channels: the i-th port of the query has channel 2i for data and 2i+1 for errors. Each
// port gets one connection, opened at once. Each channel begins with the port as two little-endian bytes.

import type { Duplex } from 'node:stream';
import type { WebSocket } from 'ws';
import { bytesOf, CLOSE, sendOutput } from './channel-socket.ts';
import { frame, packed, unpacked, type ChannelProtocol } from './channel-protocol.ts';
import { forwardingError, type PortDialer } from './port-forward.ts';

function portBytes(port: number): Buffer {
  const bytes = Buffer.alloc(2);
  bytes.writeUInt16LE(port, 0);
  return bytes;
}

/** Runs until all connections have ended, or the client disconnects. */
export async function forwardPortsChannels(
  socket: WebSocket,
  ports: readonly number[],
  dial: PortDialer,
  protocol: ChannelProtocol,
): Promise<void> {
  const send = (channel: number, bytes: Uint8Array | string): void =>
    socket.send(packed(frame(channel, bytes), protocol));
  const connections = new Map<number, Duplex>();
  /** The socket is paused until the port is connected, so that early data is not lost. */
  socket.pause();
  socket.on('error', () => socket.terminate());
  socket.on('close', () => {
    for (const connection of connections.values()) connection.destroy();
  });
  for (const [index, port] of ports.entries()) {
    send(index * 2, portBytes(port));
    send(index * 2 + 1, portBytes(port));
  }
  const made = ports.map(async (port, index) => {
    const dialled = await dial(port);
    const reportError = (why: string): void => send(index * 2 + 1, forwardingError(port, why));
    if (!dialled.ok) {
      reportError(dialled.error.message);
      return;
    }
    const connection = dialled.value;
    if (socket.readyState !== socket.OPEN) connection.destroy();
    connections.set(index * 2, connection);
    connection.on('error', (error: Error) => reportError(error.message));
    connection.on('drain', () => socket.resume());
    connection.on('close', () => socket.resume());
  });
  await Promise.all(made);
  socket.on('message', (data) => {
    const message = unpacked(bytesOf(data), protocol);
    const connection = connections.get(message[0] ?? -1);
    if (connection === undefined) {
      socket.close(
        CLOSE.protocolError,
        `channel ${message[0]} does not belong to a forwarded port`,
      );
      return;
    }
    if (connection.writable && !connection.write(message.subarray(1))) socket.pause();
  });
  socket.resume();
  await Promise.all(
    [...connections].map(([channel, connection]) =>
      sendOutput(socket, channel, connection, protocol),
    ),
  );
  for (const connection of connections.values()) connection.destroy();
  socket.close(CLOSE.normal);
}
