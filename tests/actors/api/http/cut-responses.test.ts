// A log or a proxied response whose source breaks off must not look complete to the client.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect, constants } from 'node:http2';
import { duplexPair, PassThrough, type Duplex } from 'node:stream';
import { text } from 'node:stream/consumers';
import { ok } from '../../../../runtime/index.ts';
import { createHttpsFixture, type HttpsFixture } from './https-fixture.ts';

const PODS = '/api/v1/namespaces/default/pods';
const LOG = `${PODS}/p/log?follow=true`;

describe('a response whose source breaks off', () => {
  let https: HttpsFixture;
  let source: Duplex;
  const cut = (): void => void source.destroy(new Error('link lost'));

  beforeEach(async () => {
    https = await createHttpsFixture();
    const spec = { nodeName: 'n1', containers: [{ name: 'c', image: 'x' }] };
    await https.fixture.json('POST', PODS, { metadata: { name: 'p' }, spec });
    source = new PassThrough();
    source.write('half');
    https.streams.log = source;
    https.streams.dial = () => {
      const [near, far] = duplexPair();
      far.on('error', () => undefined);
      far.once('data', () =>
        far.write('HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n4\r\nhalf\r\n'),
      );
      source = near;
      return ok(near);
    };
  });
  afterEach(() => https.server.close(0));

  for (const [what, path] of [
    ['a log', LOG],
    ['a proxied response', `${PODS}/p:80/proxy/`],
  ] as const) {
    it(`aborts ${what} over HTTP/1.1`, async () => {
      const response = await https.open({ path, identity: https.admin });
      await once(response, 'data');
      cut();
      await assert.rejects(text(response), { code: 'ECONNRESET' });
    });

    it(`resets ${what} over HTTP/2`, async () => {
      const { key, certificate: cert } = https.admin;
      const ca = https.authority.certificate;
      const session = connect(`https://127.0.0.1:${https.server.port}`, { ca, key, cert });
      const stream = session.request({ ':path': path }).on('error', () => undefined);
      await once(stream, 'data');
      cut();
      await new Promise((resolve) => stream.once('close', resolve));
      session.close();
      assert.equal(stream.rstCode, constants.NGHTTP2_INTERNAL_ERROR);
    });
  }

  it('closes the WebSocket of a log with an error code', async () => {
    const socket = https.webSocket(LOG, ['binary.k8s.io']);
    await once(socket, 'message');
    cut();
    assert.equal((await once(socket, 'close'))[0], 1011);
  });
});
