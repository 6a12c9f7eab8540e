// Two peers with a real link on loopback, which a test can cut.

import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import type { Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import { unwrap } from '../../../runtime/index.ts';
import { createTestAuthority, join, seesAll, startPeer, until } from './libp2p-peers.ts';
import type { TestPeer } from './libp2p-peers.ts';

const SOCKET_CHANNELS = ['net.client.socket', 'net.server.socket'];

export interface LinkedPair {
  readonly here: TestPeer;
  readonly there: TestPeer;
  /** Opens a stream, and returns its ends at `here` and at `there`. */
  readonly open: () => Promise<readonly [Duplex, Duplex]>;
  /** Closes the sockets of `there` without a last frame, as the kernel does for a killed process. */
  readonly cut: () => void;
  readonly stop: () => Promise<void>;
}

const portOf = ({ transport }: TestPeer): number =>
  Number(transport.addresses()[0]!.split(':').at(-1));

export async function startLinkedPair(): Promise<LinkedPair> {
  const sockets: Socket[] = [];
  const record = (message: unknown): void =>
    void sockets.push((message as { readonly socket: Socket }).socket);
  for (const channel of SOCKET_CHANNELS) subscribe(channel, record);
  const authority = createTestAuthority();
  const there = await startPeer(authority, { name: 'there' });
  const here = unwrap(await join(authority, there, { name: 'here' }));
  await until([here, there], () => seesAll([here, there]), 'both see each other');
  return {
    here,
    there,
    open: async () => {
      const accepted = new Promise<Duplex>((resolve) => {
        const stop = there.mesh.handleStream('test', (_from, _header, stream) => {
          stop();
          resolve(stream);
        });
      });
      return [unwrap(await here.mesh.openStream(there.mesh.self, 'test', {})), await accepted];
    },
    cut: () => {
      for (const socket of sockets) {
        const isThere = socket.localPort === portOf(there) || socket.remotePort === portOf(here);
        if (isThere) socket.destroy();
      }
    },
    stop: async () => {
      for (const channel of SOCKET_CHANNELS) unsubscribe(channel, record);
      await Promise.all([here.stop(), there.stop()]);
    },
  };
}
