// Requests that no library would send, byte by byte: answered with a refusal or cut off, while the server goes on for everybody else.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect } from 'node:tls';
import * as fc from 'fast-check';
import { ADMIN_TOKEN, pod } from '../api-fixture.ts';
import { createHttpsFixture, type HttpsFixture } from './https-fixture.ts';

/** More, by hand: SKEIN_SEEDS=10000 */
const RUNS = Number(process.env['SKEIN_SEEDS'] ?? 150);
const PODS = '/api/v1/namespaces/default/pods';

const pieces = (...texts: readonly string[]): fc.Arbitrary<string> =>
  fc.oneof(
    { weight: 6, arbitrary: fc.constantFrom(...texts) },
    fc.string({ unit: 'binary', maxLength: 20 }),
  );

const method = pieces('GET', 'POST', 'PUT', 'PATCH', 'DELETE', 'HEAD', 'OPTIONS', 'PRI', 'get', '');
const target = pieces(
  PODS,
  `${PODS}/a`,
  `${PODS}/a/exec?command=sh&stdout=1`,
  `${PODS}/a/attach`,
  `${PODS}/a/portforward?ports=80`,
  `${PODS}/a/proxy/`,
  `${PODS}/a/log?follow=1`,
  `${PODS}?watch=1&timeoutSeconds=1`,
  'http://elsewhere/api',
  '*',
  '//',
  '/%00/%zz?%',
);
const header = fc.oneof(
  fc.constantFrom(
    'Content-Length: 5',
    'Content-Length: -1',
    'Content-Length: 99999999999999999999',
    'Transfer-Encoding: chunked',
    'Transfer-Encoding: chunked, gzip',
    'Content-Encoding: gzip',
    'Content-Type: application/json',
    'Content-Type: application/vnd.kubernetes.protobuf',
    'Content-Type: application/merge-patch+json',
    'Connection: Upgrade',
    'Connection: keep-alive, x',
    'Upgrade: websocket',
    'Upgrade: SPDY/3.1',
    'Upgrade: h2c',
    'Sec-WebSocket-Version: 13',
    'Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==',
    'Sec-WebSocket-Protocol: v5.channel.k8s.io',
    'Sec-WebSocket-Protocol: SPDY/3.1+portforward.k8s.io',
    'X-Stream-Protocol-Version: v4.channel.k8s.io',
    'Accept: application/json;as=Table;v=v1;g=meta.k8s.io',
    'Accept-Encoding: gzip;q=x',
    'Impersonate-User: a',
    'Expect: 100-continue',
    'Host: twice',
  ),
  fc
    .tuple(pieces('Accept', 'Range', 'Cookie'), fc.string({ unit: 'binary' }))
    .map((two) => two.join(': ')),
);
const body = fc.oneof(
  fc.constantFrom('', '{}', '5\r\n{"a":\r\n0\r\n\r\n', 'ffffffffff\r\n', '0\r\nX: y\r\n\r\n'),
  fc.string({ unit: 'binary', maxLength: 200 }),
);

describe('hostile bytes', function () {
  this.timeout(300_000 + RUNS * 1_000);
  let https: HttpsFixture;

  beforeEach(async () => {
    https = await createHttpsFixture();
    await https.fixture.json('POST', PODS, pod('a'));
  });
  afterEach(async () => {
    await https.server.close(0);
    assert.deepEqual(https.fixture.log.errors, []);
  });

  /** What comes back until the connection ends. */
  const send = async (bytes: string | Uint8Array, protocol: string): Promise<string> => {
    const ALPNProtocols = [protocol];
    const ca = https.authority.certificate;
    const socket = connect({ host: '127.0.0.1', port: https.server.port, ca, ALPNProtocols });
    let answer = '';
    socket.on('data', (chunk: Buffer) => (answer += chunk.toString('latin1')));
    // Cut off in the middle of writing.
    socket.on('error', () => undefined);
    socket.end(typeof bytes === 'string' ? Buffer.from(bytes, 'latin1') : bytes);
    await once(socket, 'close');
    return answer;
  };

  it('in HTTP/1.1 are answered with a refusal, or not at all', async () => {
    await fc.assert(
      fc.property(
        fc.tuple(method, target),
        fc.array(header, { maxLength: 6 }),
        body,
        async (line, headers, rest) => {
          const known = ['Host: x', `Authorization: Bearer ${ADMIN_TOKEN}`, ...headers];
          const text = `${line.join(' ')} HTTP/1.1\r\n${known.join('\r\n')}\r\n\r\n${rest}`;
          const answer = await send(text, 'http/1.1');
          const status = Number(/^HTTP\/1\.1 (\d+)/.exec(answer)?.[1] ?? 0);
          // 502 and 503 are what a proxied pod is that does not answer.
          assert.ok(status < 500 || [501, 502, 503].includes(status), answer);
        },
      ),
      { numRuns: RUNS },
    );
    assert.equal((await https.call({ path: '/healthz' })).body, 'ok');
  });

  it('in HTTP/2 end their own connection only', async () => {
    const preface = Buffer.from('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n');
    const frame = fc
      .tuple(
        fc.uint8Array({ maxLength: 60 }),
        fc.integer({ min: 0, max: 12 }),
        fc.nat(255),
        fc.nat(9),
      )
      .map(([payload, type, flags, stream]) =>
        Buffer.from([0, 0, payload.length, type, flags, 0, 0, 0, stream, ...payload]),
      );
    const settings = Buffer.from([0, 0, 0, 4, 0, 0, 0, 0, 0]);
    await fc.assert(
      fc.property(fc.array(frame, { maxLength: 8 }), async (frames) => {
        await send(Buffer.concat([preface, settings, ...frames]), 'h2');
      }),
      { numRuns: RUNS },
    );
    assert.equal((await https.call({ path: '/healthz' })).body, 'ok');
  });
});
