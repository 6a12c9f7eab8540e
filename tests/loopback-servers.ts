// HTTP and HTTPS servers on loopback that last for one test.

import { once } from 'node:events';
import { createServer, type RequestListener, type Server } from 'node:http';
import { createServer as createHttpsServer } from 'node:https';
import type { AddressInfo } from 'node:net';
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
  afterEach(() => servers.splice(0).forEach((server) => server.close().closeAllConnections()));
  return async (listener, identity) => {
    const server: Server = identity
      ? createHttpsServer({ key: identity.key, cert: identity.certificate }, listener)
      : createServer(listener);
    servers.push(server);
    await once(server.listen(0, '127.0.0.1'), 'listening');
    const { port } = server.address() as AddressInfo;
    const host = `127.0.0.1:${port}`;
    return { server, port, host, url: `${identity ? 'https' : 'http'}://${host}` };
  };
}
