// The request metrics of a real HAProxy: status classes and latencies per Service, across reloads and restarts.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { connect as connectHttp2 } from 'node:http2';
import { missingPackages } from '../../../debian-packages.ts';
import { skipBecause } from '../../../skip-because.ts';
import { eventually } from '../../../until.ts';
import { createAuthority } from '../../api/certificates.ts';
import { createIngressScene, ingress, leading, nginx, type IngressScene } from './ingress-scene.ts';
import { failureText } from '../../../../actors/objects/ingress/failed-requests.ts';

const SLOW_MS = 300;
const SHOP = [
  ingress('shop', leading({ 'x.org/': 'a', 'x.org/idle': 'b', 'x.org/down': 'down' })),
  // A second section of the same Service, which tracks clients in another stick table.
  ingress('limited', leading({ 'y.org/': 'a' }), nginx({ 'limit-rps': '1000' })),
];

describe('the request metrics of HAProxy', function () {
  let scene: IngressScene;

  before(async function () {
    skipBecause(
      this,
      'haproxy',
      missingPackages([{ name: 'haproxy', holds: '/usr/sbin/haproxy' }]),
    );
    const authority = await createAuthority();
    scene = await createIngressScene(await authority.issue('CN=nobody', 'server', ['nobody']));
    const pod = createServer(({ url = '' }, response) => {
      response.statusCode = Number(url.slice(1)) || 200;
      setTimeout(() => response.end(), url === '/slow' ? SLOW_MS : 0);
    });
    await scene.pod('a', pod);
    await scene.pod('b');
    await scene.pod(
      'down',
      createServer(({ socket }) => socket.destroy()),
    );
    assert.ok((await scene.serve(...SHOP)).ok);
  });
  after(() => scene?.close());

  /** The values of a Service's samples, by their `code` or `le`. */
  const read = async (service: string): Promise<Record<string, number>> =>
    Object.fromEntries(
      (await scene.metrics())
        .flatMap(({ samples }) => samples)
        .filter(
          ({ labels }) => labels?.['namespace'] === 'default' && labels['service'] === service,
        )
        .map(({ labels, value }) => [labels?.['code'] ?? labels?.['le'] ?? 'count', value]),
    );
  /** HAProxy counts a request after the client has its response. */
  const counted = (service: string, expected: Record<string, number>) =>
    eventually(
      () => read(service),
      (now) => Object.entries(expected).every(([name, value]) => now[name] === value),
    );

  it('count the requests of all routes to a Service by status class, and their latencies', async () => {
    for (const url of ['x.org/', 'y.org/', 'x.org/slow', 'x.org/302', 'x.org/404', 'y.org/500']) {
      await scene.ask(`http://${url}`);
    }
    await scene.ask('http://unknown.org/');
    const classes = { '1xx': 0, '2xx': 3, '3xx': 1, '4xx': 1, '5xx': 1 };
    const a = await counted('a', { ...classes, '+Inf': 6, '10': 6, count: 6 });
    assert.ok(a['0.25']! >= 1 && a['0.25']! <= 5, JSON.stringify(a));
    assert.deepEqual(new Set(Object.values(await read('b'))), new Set([0]));
  });

  it("count the proxy's own error responses, which have no latency", async () => {
    assert.equal((await scene.ask('http://x.org/down')).status, 502);
    await counted('down', { '5xx': 1, count: 0 });
  });

  it('count the requests over HTTP/2 that a pod does not answer', async () => {
    const session = connectHttp2(`https://127.0.0.1:${scene.httpsPort}`, {
      rejectUnauthorized: false,
    });
    for (const method of ['GET', 'POST', 'GET']) {
      const request = session.request({
        ':method': method,
        ':authority': 'x.org',
        ':path': '/down',
      });
      await once(request.end().resume(), 'close').catch(() => undefined);
    }
    session.close();
    await counted('down', { '4xx': 0, '5xx': 4 });
  });

  it('keep counting across a reload, and forget a Service that has no route', async () => {
    await scene.ask('http://x.org/');
    const added = ingress('added', leading({ 'z.org/': 'a' }), nginx({ 'limit-rps': '999' }));
    assert.ok((await scene.serve(SHOP[1]!, added)).ok);
    await scene.ask('http://z.org/');
    await counted('a', { count: 8, '5xx': 1 });
    assert.deepEqual(await read('b'), {});
  });

  it('start at zero in the next run of the peer, which finds the proxy running', async () => {
    scene.nextPeer();
    assert.ok((await scene.serve(SHOP[1]!)).ok);
    assert.equal((await read('a'))['count'], 0);
    await scene.ask('http://y.org/');
    await counted('a', { count: 1, '2xx': 1 });
  });

  it('log each failed request once, without its query, and count it for its server', async () => {
    await scene.pod(
      'c',
      createServer(({ url }, response) => {
        if (url !== '/hangs') response.writeHead(Number(url!.slice(1, 4))).end();
      }),
    );
    assert.ok((await scene.serve(...SHOP, ingress('c', leading({ 'c.org/': 'c' })))).ok);
    const logged: string[] = [];
    scene.proxy().onFailures!((service, requests) => {
      if (service === 'default/c')
        logged.push(...requests.map((one) => failureText(one, 'c-0').replace(/[\d.]+ s/, 'N s')));
    });
    for (const path of ['200', '404', '500?token=secret']) await scene.ask(`http://c.org/${path}`);
    await scene.metrics();
    await assert.rejects(scene.ask('http://c.org/hangs', { signal: AbortSignal.timeout(SLOW_MS) }));
    await eventually(scene.metrics, () => logged.length >= 2);
    assert.deepEqual(logged, [
      'GET /500 500 after N s: answered by pod c-0',
      'GET /hangs 499 after N s: the visitor gave up on pod c-0',
    ]);
    await counted('c', { '2xx': 1, '4xx': 2, '5xx': 1 });
    const { servers, abandoned } = scene.proxy().serverTraffic!();
    const { responses, errors, unanswered } = servers.get('default/c 127.0.0.1')!;
    assert.deepEqual([responses, errors, unanswered, abandoned.get('default/c')], [3, 1, 1, 1]);
  });

  it('are joined by an access log without queries, which a route or the zone can turn off', async () => {
    const logged: string[] = [];
    scene.proxy().onRequests!((service, requests) => {
      for (const { text, address } of requests.filter((one) => one.text.includes('/logged')))
        logged.push(`${service}: ${text.replace(/\d+ms/, 'N')} ${address}`);
    });
    const site = [
      ...SHOP,
      ingress('c', leading({ 'c.org/': 'c' })),
      ingress('quiet', leading({ 'q.org/': 'b' }), nginx({ 'enable-access-log': 'false' })),
    ];
    scene.configure({ 'disable-access-log': 'true' });
    await scene.serve(...site);
    await scene.ask('http://x.org/logged/off');
    scene.configure({});
    await scene.serve(...site);
    await scene.ask('http://q.org/logged');
    await scene.ask('http://x.org/logged?token=secret');
    await scene.ask(`https://x.org/logged/${'a'.repeat(2_000)}`, { method: 'POST' });
    await eventually(
      () => Promise.resolve(logged.length),
      (count) => count >= 2,
    );
    assert.deepEqual(logged, [
      'default/a: 127.0.0.1 GET x.org/logged 200 N 127.0.0.1',
      `default/a: 127.0.0.1 POST x.org/logged/${'a'.repeat(292)} 200 N 127.0.0.1`,
    ]);
  });

  it('count a visitor who closes their HTTP/2 connection as no failure of the pod', async () => {
    const session = connectHttp2(`https://127.0.0.1:${scene.httpsPort}`, {
      rejectUnauthorized: false,
    });
    const signal = AbortSignal.timeout(SLOW_MS);
    await assert.rejects(
      once(session.request({ ':authority': 'c.org', ':path': '/hangs' }, { signal }), 'response'),
    );
    session.destroy();
    await counted('c', { '4xx': 3, '5xx': 1 });
  });
});
