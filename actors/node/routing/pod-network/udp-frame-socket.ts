// Adapter: exchanges VXLAN frames with the kernel over UDP on loopback.

import { createSocket } from 'node:dgram';
import { failed, ok, SkeinError } from '../../../../runtime/index.ts';
import { socketErrorCode } from '../tcp-proxy-listener.ts';
import type { OpenFrameSocket } from './frame-socket.ts';
import { INNER_PORTS } from './overlay-links.ts';

const HOST = '127.0.0.1';
const { carrier, frames } = INNER_PORTS;
/**
 * The socket buffer: about what one turn of the event loop can handle. Excess frames are dropped, as on any network.
 */
const QUEUE_BYTES = 1 << 20;

export const openUdpFrameSocket: OpenFrameSocket = (taken) =>
  new Promise((resolve) => {
    const socket = createSocket({ type: 'udp4', recvBufferSize: QUEUE_BYTES });
    let isBound = false;
    socket.on('error', (error: NodeJS.ErrnoException) => {
      // An unbound socket would leak its descriptor on every retry.
      if (!isBound) socket.close();
      const why = `cannot listen for VXLAN frames at ${HOST}:${carrier}, UDP: ${error.message}`;
      resolve(failed(new SkeinError(socketErrorCode(error), why)));
    });
    socket.on('message', taken);
    socket.bind(carrier, HOST, () => {
      isBound = true;
      const lost = (): void => undefined;
      resolve(
        ok({
          deliver: (frame) => socket.send(frame, frames, HOST, lost),
          close: () => socket.close(),
        }),
      );
    });
  });
