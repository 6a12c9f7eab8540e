// A socket in front of an engine's, which counts the gRPC calls that pass through it.

import { once } from 'node:events';
import { connect, createServer } from 'node:net';

/** Of HTTP/2. A client sends one frame of headers for each call. */
const PREFACE_BYTES = 24;
const FRAME_HEADER_BYTES = 9;
const HEADERS_FRAME = 1;

export interface CallCounter {
  readonly socket: string;
  readonly count: () => number;
  readonly close: () => void;
}

export async function countCalls(engineSocket: string): Promise<CallCounter> {
  let count = 0;
  const server = createServer((client) => {
    const engine = connect(engineSocket);
    let unread = Buffer.alloc(0);
    let nextFrame = PREFACE_BYTES;
    client.on('data', (chunk: Buffer) => {
      unread = Buffer.concat([unread, chunk]);
      while (nextFrame + FRAME_HEADER_BYTES <= unread.length) {
        if (unread[nextFrame + 3] === HEADERS_FRAME) count++;
        nextFrame += FRAME_HEADER_BYTES + unread.readUIntBE(nextFrame, 3);
      }
      const read = Math.min(nextFrame, unread.length);
      unread = unread.subarray(read);
      nextFrame -= read;
    });
    client.pipe(engine).pipe(client);
    client.on('error', () => engine.destroy());
    engine.on('error', () => client.destroy());
  });
  const socket = `${engineSocket}.counted`;
  await once(server.listen(socket), 'listening');
  return { socket, count: () => count, close: () => void server.close() };
}
