// HTTP and HTTPS servers on loopback that last for one test.

import { once } from 'node:events';
import { createServer, type RequestListener, type Server } from 'node:http';
import { createServer as createHttpsServer } from 'node:https';
import type { AddressInfo, Socket } from 'node:net';
import type { Issued } from './actors/api/certificates.ts';

interface LoopbackServer {
  readonly server: Server;
  readonly port: number;
  /** HOST:PORT */
  readonly host: string;
  readonly url: string;
}

/** Call this in a `describe`. Returns the function that starts a server. */
export function loopbackServers(): (
  listener: RequestListener,
  identity?: Issued,
) => Promise<LoopbackServer> {
  const servers: Server[] = [];
  // `closeAllConnections` would leave out tunnels and unfinished TLS handshakes.
  const sockets: Socket[] = [];
  afterEach(() => {
    for (const server of servers.splice(0)) server.close();
    for (const socket of sockets.splice(0)) socket.destroy();
  });
  return async (listener, identity) => {
    const server: Server = identity
      ? createHttpsServer({ key: identity.key, cert: identity.certificate }, listener)
      : createServer(listener);
    servers.push(server.on('connection', (socket: Socket) => sockets.push(socket)));
    await once(server.listen(0, '127.0.0.1'), 'listening');
    const { port } = server.address() as AddressInfo;
    const host = `127.0.0.1:${port}`;
    return { server, port, host, url: `${identity ? 'https' : 'http'}://${host}` };
  };
}
