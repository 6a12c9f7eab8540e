// Shares one TCP port between libp2p connections and dedicated lane connections, which differ in their first byte.

import type { Server, Socket } from 'node:net';
import type { Transport } from '@libp2p/interface';
import { readBuffered } from '../../runtime/index.ts';
import { DEDICATED_ID_BYTES } from '../dedicated/dedicated-keys.ts';
import type { DedicatedLinks } from '../dedicated/dedicated-links.ts';
import { acceptChannel, DEDICATED_BYTE } from '../dedicated/tls-channel.ts';
import type { ConnectionGate } from './connection-gate.ts';

export interface SharedPort {
  /** Makes a libp2p transport whose listeners get only libp2p connections. */
  readonly share: <C, T extends Transport>(make: (components: C) => T) => (components: C) => T;
  readonly stop: () => void;
}

/**
 * `find` returns the link with an id. Until a connection is identified and admitted, it counts at the connection gate.
 */
export function createSharedPort(
  gate: ConnectionGate,
  find: DedicatedLinks<Socket>['find'],
): SharedPort {
  const waiting = new Set<Socket>();
  let isStopped = false;

  const receive = (socket: Socket, toLibp2p: (socket: Socket) => void): void => {
    const { remoteAddress: host = '', remotePort: port = 0 } = socket;
    const slot = isStopped ? undefined : gate.enter({ host, port }, () => socket.destroy());
    if (slot === undefined) {
      socket.destroy();
      return;
    }
    let head = Buffer.alloc(0);
    const leave = (): void => {
      waiting.delete(socket);
      slot.leave();
    };
    const admit = (): void => {
      const link = find(head.subarray(1, 1 + DEDICATED_ID_BYTES));
      if (link === undefined) {
        socket.destroy();
        return;
      }
      socket.unshift(head.subarray(1 + DEDICATED_ID_BYTES));
      acceptChannel(socket, link.key).then(
        (secured) => {
          leave();
          link.connected(secured);
        },
        () => socket.destroy(),
      );
    };
    const peek = (): void => {
      const bytes = readBuffered(socket);
      if (bytes === undefined) return;
      head = Buffer.concat([head, bytes]);
      const isDedicated = head[0] === DEDICATED_BYTE;
      if (isDedicated && head.length <= DEDICATED_ID_BYTES) return;
      socket.off('readable', peek);
      if (isDedicated) {
        admit();
        return;
      }
      leave();
      socket.unshift(head);
      toLibp2p(socket);
    };
    waiting.add(socket);
    // The socket closes after an error, which its reader then notices.
    socket.on('error', () => undefined);
    socket.once('close', leave);
    socket.on('readable', peek);
  };

  return {
    share: (make) => (components) => {
      const transport = make(components);
      const listen = transport.createListener.bind(transport);
      transport.createListener = (options) => {
        const listener = listen(options);
        // The listener's `server` field is private in libp2p's types.
        const { server } = listener as unknown as { readonly server: Server };
        const [take] = server.listeners('connection') as ((socket: Socket) => void)[];
        server.removeAllListeners('connection');
        server.on('connection', (socket: Socket) => receive(socket, take!));
        return listener;
      };
      return transport;
    },
    stop: () => {
      isStopped = true;
      for (const socket of waiting) socket.destroy();
    },
  };
}
