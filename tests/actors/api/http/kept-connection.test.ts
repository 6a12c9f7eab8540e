// HTTP/1.1 keep-alive: several requests on one connection, as Python, Java and Node clients send them.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect } from 'node:tls';
import { createHttpsFixture, type HttpsFixture } from './https-fixture.ts';

const MAPS = '/api/v1/namespaces/default/configmaps';
/** Together more than the buffers of both ends take. */
const LARGE = { count: 24, length: 900_000 };

describe('an HTTP/1.1 keep-alive connection', () => {
  let https: HttpsFixture;

  beforeEach(async () => {
    https = await createHttpsFixture();
  });
  afterEach(() => https.server.close(0));

  it('accepts a write that arrives while the previous response is still being sent', async () => {
    const data = { text: 'x'.repeat(LARGE.length) };
    for (let i = 0; i < LARGE.count; i++) {
      await https.fixture.json('POST', MAPS, { metadata: { name: `large-${i}` }, data });
    }
    const socket = connect({
      host: '127.0.0.1',
      port: https.server.port,
      ca: https.authority.certificate,
      key: https.admin.key,
      cert: https.admin.certificate,
    });
    await once(socket, 'secureConnect');
    socket.write(`GET ${MAPS} HTTP/1.1\r\nHost: x\r\n\r\n`);
    await once(socket, 'readable');
    const body = JSON.stringify({ metadata: { name: 'small' } });
    // Two records that the server reads in one go.
    socket.write(`POST ${MAPS} HTTP/1.1\r\nHost: x\r\nContent-Length: ${body.length}\r\n\r\n`);
    socket.write(body);
    let end = '';
    for await (const chunk of socket) {
      end = (end + String(chunk)).slice(-2_048);
      if (/HTTP\/1\.1 \d+ [^]*}$/.test(end)) break;
    }
    assert.ok(end.includes('HTTP/1.1 201 Created'), end.slice(-200));
    assert.ok((await https.fixture.json('GET', `${MAPS}/small`)) !== undefined);
  });
});
