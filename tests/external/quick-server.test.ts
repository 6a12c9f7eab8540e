// An HTTPS request over an open connection, to a server that answers the handshake before the request has begun.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect } from 'node:net';
import { Worker } from 'node:worker_threads';
import { readHttpResponse, sendHttpRequest, startHttpTls } from '../../runtime/index.ts';
import { createAuthority } from '../actors/api/certificates.ts';

const BODY_BYTES = 4 << 20;
/** The handshake may not have been sent yet, and then the server cannot answer it. */
const ANSWER_TIMEOUT_MS = 1_000;

const SERVER = `const { parentPort, workerData: { key, cert, answered } } = require('node:worker_threads');
const server = require('node:https').createServer({ key, cert }, (_, response) => response.end(Buffer.alloc(${BODY_BYTES})));
server.on('keylog', () => setImmediate(() => Atomics.notify(answered, 0)));
server.listen(0, '127.0.0.1', () => parentPort.postMessage(server.address().port));`;

describe('an HTTPS request over an open connection', () => {
  it('gets the whole response of a quick server, and then closes the connection', async () => {
    const authority = await createAuthority();
    const { key, certificate: cert } = await authority.issue('CN=a', 'server', ['hook.test']);
    const answered = new Int32Array(new SharedArrayBuffer(4));
    const server = new Worker(SERVER, { eval: true, workerData: { key, cert, answered } });
    try {
      const [port] = (await once(server, 'message')) as [number];
      const plain = connect(port, '127.0.0.1');
      await once(plain, 'connect');
      const closed = new Promise((resolve) => plain.once('close', resolve));
      const connection = startHttpTls(plain, {
        servername: 'hook.test',
        ca: authority.certificate,
      });
      Atomics.wait(answered, 0, 0, ANSWER_TIMEOUT_MS);
      const options = { createConnection: () => connection };
      const response = await sendHttpRequest(new URL('http://hook.test'), options);
      assert.equal((await readHttpResponse(response, BODY_BYTES)).body.length, BODY_BYTES);
      await closed;
    } finally {
      await server.terminate();
    }
  });
});
