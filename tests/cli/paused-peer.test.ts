// A watch ends when its peer stops responding, although the connection stays open.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect, createServer, type AddressInfo, type Socket } from 'node:net';
import { join } from 'node:path';
import { createClient } from '../../cli/client/client.ts';
import { watchOnce } from '../../cli/client/watch.ts';
import { readKubeconfig } from '../../cli/client/kubeconfig/kubeconfig.ts';
import { startApiServer } from './api-server.ts';

const PROBE_INTERVAL_MS = 200;

describe('a watch on a peer that is paused', () => {
  it('ends, and says that the peer cannot be reached', async () => {
    const api = await startApiServer();
    await api.skein(['create', 'configmap', 'seen']);
    const sockets: Socket[] = [];
    const relay = createServer((socket) => {
      const upstream = connect(Number(new URL(api.server).port), '127.0.0.1');
      sockets.push(socket, upstream);
      for (const one of [socket, upstream]) one.on('error', () => undefined);
      socket.pipe(upstream).pipe(socket);
    });
    await once(relay.listen(0, '127.0.0.1'), 'listening');
    const [access] = readKubeconfig(join(api.directory, 'kubeconfig')).peers;
    const server = `https://127.0.0.1:${(relay.address() as AddressInfo).port}`;
    const notes: string[] = [];
    const note = (sentence: string): void => void notes.push(sentence);
    const client = createClient({ peers: [{ ...access!, server }], mayMoveOn: false, note });
    try {
      const path = '/api/v1/configmaps?watch=true&fieldSelector=metadata.name%3Dseen';
      const { signal } = new AbortController();
      const names: unknown[] = [];
      for await (const event of watchOnce(
        client,
        path,
        'application/json',
        signal,
        PROBE_INTERVAL_MS,
      )) {
        names.push(event.object.metadata?.name);
        relay.close();
        for (const socket of sockets) socket.unpipe();
      }
      assert.deepEqual(names, ['seen']);
      assert.match(notes.join(), /^Cannot reach peer-1 .* Still trying\.$/);
    } finally {
      client.close();
      for (const socket of sockets) socket.destroy();
      await api.close();
    }
  });
});
