// How a forwarded connection ends for its local client: in order, or with a TCP reset.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect, createServer, type AddressInfo } from 'node:net';
import { WebSocketServer, type WebSocket } from 'ws';
import { createClient } from '../../../cli/client/client.ts';
import { joinPort } from '../../../cli/client/streams/port-socket.ts';

/** A channel's first message begins with the port. */
const firstMessage = (channel: number, text: string): Buffer =>
  Buffer.concat([Buffer.of(channel, 80, 0), Buffer.from(text)]);

/** Sends data, and lets `end` finish once the client has it. Resolves with `end`, or with the client's error code. */
async function endingAfter(end: (socket: WebSocket) => void): Promise<string | undefined> {
  const peer = new WebSocketServer({ host: '127.0.0.1', port: 0 });
  await once(peer, 'listening');
  const server = `http://127.0.0.1:${(peer.address() as AddressInfo).port}`;
  const access = { name: 'peer', server, skipVerification: false, namespace: 'default' };
  const api = createClient({ peers: [access], mayMoveOn: false, note: () => undefined });
  const listener = createServer((local) => void joinPort(api, '/', local).catch(() => undefined));
  await once(listener.listen(0, '127.0.0.1'), 'listening');
  const client = connect((listener.address() as AddressInfo).port, '127.0.0.1');
  try {
    const [socket] = (await once(peer, 'connection')) as [WebSocket];
    socket.send(firstMessage(0, 'data'));
    socket.send(firstMessage(1, ''));
    await once(client, 'data');
    end(socket);
    return await once(client, 'end').then(
      () => 'end',
      (error: NodeJS.ErrnoException) => error.code,
    );
  } finally {
    client.destroy();
    listener.close();
    peer.close();
  }
}

describe('a forwarded connection', () => {
  it('ends in order when the peer closes normally', async () => {
    assert.equal(await endingAfter((socket) => socket.close(1000)), 'end');
  });

  const cuts: Readonly<Record<string, (socket: WebSocket) => void>> = {
    'the error channel has text': (socket) => {
      socket.send(Buffer.from('\x01connection reset'));
      socket.close(1000);
    },
    'the peer shuts down': (socket) => socket.close(1001),
    'the connection to the peer is lost': (socket) => socket.terminate(),
    'the peer sends an invalid frame': (socket) => socket.send(Buffer.of(0xff), { binary: false }),
  };
  for (const [cause, cut] of Object.entries(cuts)) {
    it(`is reset when ${cause}`, async () => {
      assert.equal(await endingAfter(cut), 'ECONNRESET');
    });
  }
});
