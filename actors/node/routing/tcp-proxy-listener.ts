// Adapter: the userspace proxy's TCP listener.

import { createServer } from 'node:net';
import { failed, ok, SkeinError, type ErrorCode } from '../../../runtime/index.ts';
import type { ProxyListener } from './proxy-listener.ts';

/** The most connections to one socket at a time; others wait in the kernel's queue or are refused. */
const CONNECTION_LIMIT = 10_000;

const codes: Readonly<Record<string, ErrorCode>> = {
  EADDRINUSE: 'conflict',
  EACCES: 'forbidden',
};

/** The error code for a failure to listen. */
export const socketErrorCode = ({ code = '' }: NodeJS.ErrnoException): ErrorCode =>
  codes[code] ?? 'unavailable';

export function createTcpProxyListener(): ProxyListener {
  return {
    listen: (host, port, onConnection) =>
      new Promise((resolve) => {
        const server = createServer({ allowHalfOpen: true, noDelay: true }, (socket) =>
          onConnection(socket, socket.remoteAddress ?? ''),
        );
        server.maxConnections = CONNECTION_LIMIT;
        // Errors may also occur later, for example without free file descriptors, and must not end the peer.
        server.on('error', (error: NodeJS.ErrnoException) => {
          const message = `cannot listen on ${host}:${port}: ${error.message}`;
          resolve(failed(new SkeinError(socketErrorCode(error), message, {}, error)));
        });
        server.listen({ host, port, exclusive: true }, () => {
          const address = server.address();
          const bound = typeof address === 'object' && address !== null ? address.port : port;
          resolve(ok({ port: bound, close: () => server.close() }));
        });
      }),
  };
}
