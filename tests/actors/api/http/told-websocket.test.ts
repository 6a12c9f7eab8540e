// Logs and watches over a WebSocket, for clients that cannot read other streaming responses.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { PassThrough, Readable } from 'node:stream';
import type { WebSocket } from 'ws';
import type { ApiEvent } from '../../../../actors/api/request/api-request.ts';
import { createHttpsFixture, type HttpsFixture } from './https-fixture.ts';

const PODS = '/api/v1/namespaces/default/pods';

/** Messages until the socket closed. */
async function collect(socket: WebSocket): Promise<readonly string[]> {
  const messages: string[] = [];
  socket.on('message', (data: Buffer) => messages.push(data.toString()));
  await once(socket, 'close');
  return messages;
}

describe('a streaming response over a WebSocket', () => {
  let https: HttpsFixture;

  beforeEach(async () => {
    https = await createHttpsFixture();
    const spec = { nodeName: 'n1', containers: [{ name: 'c', image: 'x' }] };
    await https.fixture.json('POST', PODS, { metadata: { name: 'p' }, spec });
  });

  afterEach(async () => {
    await https.server.close(0);
    assert.deepEqual(https.fixture.log.errors, []);
  });

  it('sends a log as it is, or in base64', async () => {
    for (const [protocols, words] of [
      [['binary.k8s.io'], 'hello\n'],
      [['base64.binary.k8s.io'], Buffer.from('hello\n').toString('base64')],
      [[], 'hello\n'],
    ] as const) {
      https.streams.log = Readable.from([Buffer.from('hello\n')]);
      const socket = https.webSocket(`${PODS}/p/log?container=c`, [...protocols]);
      assert.equal((await collect(socket)).join(''), words);
      assert.equal(socket.protocol, protocols[0] ?? '');
    }
  });

  it('closes the log when its client disconnects', async () => {
    const log = new PassThrough();
    https.streams.log = log;
    const socket = https.webSocket(`${PODS}/p/log?follow=true`, ['binary.k8s.io']);
    log.write('one');
    await once(socket, 'message');
    socket.terminate();
    await once(log, 'close');
  });

  it('sends each event of a watch in one message', async () => {
    const socket = https.webSocket(`${PODS}?watch=true`, []);
    const read = async (): Promise<ApiEvent> => {
      const [data] = (await once(socket, 'message')) as [Buffer];
      return JSON.parse(data.toString()) as ApiEvent;
    };
    assert.equal((await read()).type, 'ADDED');
    const next = read();
    await https.fixture.json('DELETE', `${PODS}/p?gracePeriodSeconds=0`);
    assert.equal((await next).type, 'DELETED');
    socket.close();
    await once(socket, 'close');
  });

  it('is refused in a protocol that is not served, and for a pod that is not there', async () => {
    for (const [path, protocol, code] of [
      ['p', 'x.k8s.io', 403],
      ['nope', 'binary.k8s.io', 404],
    ] as const) {
      const socket = https.webSocket(`${PODS}/${path}/log`, [protocol]);
      const [error] = (await once(socket, 'error')) as [Error];
      assert.match(error.message, new RegExp(String(code)));
    }
  });
});
