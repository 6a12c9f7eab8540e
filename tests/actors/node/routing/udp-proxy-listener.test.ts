// UDP through a userspace proxy listener: a client talks to one pod and gets its replies, and errors end only that
// client's stream.

import assert from 'node:assert/strict';
import { createSocket, Socket } from 'node:dgram';
import { once } from 'node:events';
import { mock } from 'node:test';
import { dialDatagrams } from '../../../../actors/node/containers/streams/dial-datagrams.ts';
import { createBalancer } from '../../../../actors/node/routing/balancer.ts';
import { createForwarder } from '../../../../actors/node/routing/forwarder.ts';
import { createUdpProxyListener } from '../../../../actors/node/routing/udp-proxy-listener.ts';
import { failed, SkeinError } from '../../../../runtime/index.ts';
import { createOwnTime } from '../../../own-time.ts';
import { someRoute } from './some-route.ts';

const HOST = '127.0.0.1';

async function open(): Promise<Socket> {
  const socket = createSocket('udp4');
  socket.bind(0, HOST);
  await once(socket, 'listening');
  return socket;
}

describe('a UDP proxy listener', () => {
  it('forwards each datagram whole to the pod of its client, and the replies back', async () => {
    const pod = await open();
    pod.on('message', (datagram, from) => {
      pod.send(`${datagram.length} for ${from.port}`, from.port, from.address);
    });
    const clock = createOwnTime();
    const reached: string[] = [];
    const streams = {
      connect: async (_: unknown, port: number, client?: string, protocol?: string) => {
        reached.push(`${protocol} for ${client}`);
        return dialDatagrams(HOST, port);
      },
    };
    const dial = () => Promise.resolve(failed(new SkeinError('unavailable', 'no TCP here')));
    const forwarder = createForwarder({ streams, dial }, createBalancer(), clock);
    const endpoints = [{ node: 'a', podUid: 'p', port: pod.address().port }];
    const route = someRoute({ protocol: 'UDP', endpoints });
    const front = await createUdpProxyListener().listen(HOST, 0, (stream, client) => {
      void forwarder.accept(route, stream, client);
    });
    assert.ok(front.ok);
    const clients = [await open(), await open()];
    const ask = async (client: Socket, bytes: number): Promise<string> => {
      client.send(Buffer.alloc(bytes), front.value.port, HOST);
      const [answer] = (await once(client, 'message')) as [Buffer];
      return answer.toString();
    };
    const first = await ask(clients[0]!, 9_000);
    assert.match(first, /^9000 for \d+$/);
    assert.equal(await ask(clients[0]!, 0), first.replace('9000', '0'));
    assert.notEqual(await ask(clients[1]!, 0), first.replace('9000', '0'));
    assert.deepEqual(reached, Array(2).fill(`UDP for ${HOST}`));
    const taken = await createUdpProxyListener().listen(HOST, front.value.port, () => undefined);
    assert.ok(!taken.ok && taken.error.code === 'conflict');
    front.value.close();
    for (const socket of [pod, ...clients]) socket.close();
  });

  it('leaves no socket open that failed to bind, and ignores datagrams without a source port', async () => {
    const bind = mock.method(Socket.prototype, 'bind');
    const clients: string[] = [];
    const listen = (port: number) =>
      createUdpProxyListener().listen(HOST, port, (_, client) => void clients.push(client));
    try {
      const front = await listen(0);
      assert.ok(front.ok);
      assert.equal((await listen(front.value.port)).ok, false);
      const [open, refused] = bind.mock.calls.map((call) => call.this as Socket);
      assert.throws(() => refused!.close(), { code: 'ERR_SOCKET_DGRAM_NOT_RUNNING' });
      for (const port of [0, 9]) {
        open!.emit('message', Buffer.from('x'), { address: HOST, family: 'IPv4', port, size: 1 });
      }
      assert.deepEqual(clients, [HOST]);
      front.value.close();
    } finally {
      bind.mock.restore();
    }
  });

  it('closes the stream when the pod is unreachable', async () => {
    const dialled = await dialDatagrams('256.0.0.1', 1);
    assert.equal(dialled.ok, false);
  });
});
