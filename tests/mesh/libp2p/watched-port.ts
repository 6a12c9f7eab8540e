// A proxy in front of a peer's port, where a test can observe connections, and cut, corrupt or refuse those of lanes.

import { once } from 'node:events';
import { connect, createServer, type AddressInfo, type Socket } from 'node:net';
import { DEDICATED_BYTE } from '../../../mesh/dedicated/tls-channel.ts';
import { parseHostPort } from '../../../mesh/libp2p/multiaddrs.ts';

/** A connection of a lane through this port. */
export interface Watched {
  /** All that its dialler has sent. */
  readonly said: Buffer[];
  /** Ends both sides after so many more bytes, wherever that is. */
  readonly cutAfter: (bytes: number) => void;
  /** Changes one bit of what comes next from the dialler. */
  readonly corrupt: () => void;
  readonly isOpen: () => boolean;
}

export interface WatchedPort {
  readonly address: string;
  /** In the order in which they came. */
  readonly lanes: readonly Watched[];
  /** Ends connections of lanes from now on without a word, as a firewall may. */
  readonly refuse: () => void;
  readonly refused: () => number;
  readonly stop: () => Promise<void>;
}

export async function watchPort(target: string): Promise<WatchedPort> {
  const lanes: Watched[] = [];
  const sockets = new Set<Socket>();
  let isRefusing = false;
  let refused = 0;

  const watch = (near: Socket, far: Socket): Watched => {
    const said: Buffer[] = [];
    let left = Infinity;
    let isCorrupting = false;
    near.prependListener('data', (chunk: Buffer) => {
      if (isCorrupting) chunk[chunk.length - 1]! ^= 1;
      isCorrupting = false;
      said.push(Buffer.from(chunk));
    });
    return {
      said,
      cutAfter: (bytes) => {
        left = bytes;
        near.prependListener('data', (chunk: Buffer) => {
          left -= chunk.length;
          if (left > 0) return;
          far.write(chunk.subarray(0, chunk.length + left));
          far.destroySoon();
          near.destroy();
        });
      },
      corrupt: () => void (isCorrupting = true),
      isOpen: () => !near.destroyed && !far.destroyed,
    };
  };

  const server = createServer((near) => {
    const far = connect({ ...parseHostPort(target), noDelay: true });
    for (const [one, another] of [
      [near, far],
      [far, near],
    ] as const) {
      sockets.add(one);
      one.on('error', () => undefined);
      one.once('close', () => {
        sockets.delete(one);
        another.destroySoon();
      });
    }
    far.on('data', (chunk) => near.write(chunk));
    near.once('data', (first: Buffer) => {
      if (first[0] === DEDICATED_BYTE) {
        if (isRefusing) {
          refused += 1;
          near.destroy();
          return;
        }
        const watched = watch(near, far);
        watched.said.push(Buffer.from(first));
        lanes.push(watched);
      }
      far.write(first);
      near.on('data', (chunk) => {
        if (!far.destroyed && far.writable) far.write(chunk);
      });
    });
  });
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  return {
    address: `127.0.0.1:${(server.address() as AddressInfo).port}`,
    lanes,
    refuse: () => void (isRefusing = true),
    refused: () => refused,
    stop: async () => {
      const closed = once(server, 'close');
      server.close();
      for (const socket of sockets) socket.destroy();
      await closed;
    },
  };
}
