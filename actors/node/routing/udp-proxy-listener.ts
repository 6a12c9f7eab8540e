// Adapter: the userspace proxy's UDP listener. One client's datagrams count as one connection until an idle timeout.

import { createSocket } from 'node:dgram';
import { failed, ok, SkeinError } from '../../../runtime/index.ts';
import { createDatagramStream } from '../../objects/containers/datagram-stream.ts';
import type { DatagramStream } from '../../objects/containers/datagram-stream.ts';
import type { ProxyListener } from './proxy-listener.ts';
import { socketErrorCode } from './tcp-proxy-listener.ts';

/** The limit on concurrent clients per socket; further clients get no reply. */
const CLIENTS_LIMIT = 10_000;
/** A client's session ends after it has been idle for this long, or at most twice as long. */
const IDLE_TIMEOUT_MS = 120_000;

interface Client extends DatagramStream {
  isSilent: boolean;
}

export function createUdpProxyListener(): ProxyListener {
  return {
    listen: (host, port, onConnection) =>
      new Promise((resolve) => {
        const socket = createSocket(host.includes(':') ? 'udp6' : 'udp4');
        const clients = new Map<string, Client>();
        const begin = (key: string, address: string, from: number): Client => {
          const conversation = createDatagramStream(
            (datagram, sent) => {
              client.isSilent = false;
              if (clients.get(key) === client) socket.send(datagram, from, address, sent);
              else sent();
            },
            () => void clients.delete(key),
          );
          const client: Client = { ...conversation, isSilent: false };
          clients.set(key, client);
          onConnection(client.stream, address);
          return client;
        };
        const sweep = setInterval(() => {
          for (const client of clients.values()) {
            if (client.isSilent) client.stream.destroy();
            else client.isSilent = true;
          }
        }, IDLE_TIMEOUT_MS).unref();
        socket.on('message', (datagram, from) => {
          // Source port 0 means that no reply is wanted, and sending one throws.
          if (from.port === 0) return;
          const key = `${from.address} ${from.port}`;
          const known = clients.get(key);
          if (known === undefined && clients.size >= CLIENTS_LIMIT) return;
          const client = known ?? begin(key, from.address, from.port);
          client.isSilent = false;
          client.take(datagram);
        });
        let isBound = false;
        // Errors may also occur later, and must not end the peer.
        socket.on('error', (error: NodeJS.ErrnoException) => {
          // A socket that failed to bind would leak, since the next attempt opens another.
          if (!isBound) close();
          const message = `cannot listen on ${host}:${port}: ${error.message}`;
          resolve(failed(new SkeinError(socketErrorCode(error), message, {}, error)));
        });
        const close = (): void => {
          clearInterval(sweep);
          for (const { stream } of clients.values()) stream.destroy();
          socket.close();
        };
        socket.bind({ port, address: host, exclusive: true }, () => {
          isBound = true;
          resolve(ok({ port: socket.address().port, close }));
        });
      }),
  };
}
