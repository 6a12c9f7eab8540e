// A real HAProxy holds requests while their pod is replaced, within its limits, and reports what its workers do.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer, type Server, type ServerResponse } from 'node:http';
import { connect as connectHttp2 } from 'node:http2';
import { connect } from 'node:net';
import {
  HELD_REQUESTS_LIMIT,
  TIME_MODULUS,
} from '../../../../actors/node/ingress/holds/hold-lines.ts';
import type { ServerActivity } from '../../../../actors/node/ingress/proxy-activity.ts';
import { missingPackages } from '../../../debian-packages.ts';
import { skipBecause } from '../../../skip-because.ts';
import type { TestObject } from '../../../stored-objects.ts';
import { eventually, until } from '../../../until.ts';
import { createAuthority } from '../../api/certificates.ts';
import { createIngressScene, ingress, leading, nginx, type IngressScene } from './ingress-scene.ts';

const SHOP = ingress('shop', leading({ 'shop.org/': 'shop', 'blog.org/': 'blog' }));
/** A new section needs a reload. */
const another = (seconds: number): TestObject =>
  ingress(
    'other',
    leading({ 'other.org/': 'blog' }),
    nginx({ 'proxy-read-timeout': `${seconds}` }),
  );

describe('HAProxy during a hold', () => {
  let scene: IngressScene;
  let pod: Server;
  let pause = '';
  /** The bodies that the pods of `shop` have received. */
  let orders: string[] = [];
  let hanging: ServerResponse[] = [];

  const startPod = (): Promise<Server> =>
    scene.pod(
      'shop',
      createServer((request, response) => {
        if (request.url === '/events') response.setHeader('Content-Type', 'text/event-stream');
        if (request.url === '/events') response.write(':\n\n');
        if (request.url === '/events' || request.url === '/slow')
          return void hanging.push(response);
        void request.toArray().then(
          (parts) => {
            orders.push(Buffer.concat(parts).toString());
            response.statusCode = request.url === '/broken' ? 500 : 200;
            response.end();
          },
          () => response.destroy(),
        );
      }),
    );
  const serve = async (...more: readonly TestObject[]): Promise<void> =>
    assert.deepEqual(await scene.serve(SHOP, ...more), { ok: true, value: undefined });
  const hold = ({ limitMs = 60_000, forMs = 60_000 } = {}): Promise<void> => {
    pause = `default.${Date.now()}`;
    scene.hold({ shop: { pause, limitMs, deadlineMs: Date.now() + forMs } });
    return serve();
  };
  const release = (...more: readonly TestObject[]): Promise<void> => {
    scene.hold({});
    return serve(...more);
  };
  const order = (body: string): ReturnType<IngressScene['ask']> =>
    scene.ask('http://shop.org/', { method: 'POST', body });
  const waiting = async (): Promise<number> =>
    (await scene.activity()).reduce((sum, { pauses }) => sum + (pauses.get(pause)?.open ?? 0), 0);
  const untilWaiting = (count: number): Promise<unknown> =>
    eventually(waiting, (found) => found === count);
  const shopServers = async (): Promise<readonly ServerActivity[]> =>
    (await scene.activity()).flatMap(({ servers }) =>
      servers.filter(({ section }) => section.includes('shop')),
    );
  const running = async (): Promise<number> =>
    (await shopServers()).reduce((sum, server) => sum + server.running, 0);
  const failures = async (): Promise<number> =>
    (await scene.activity())[0]!.failures.get('default_shop_80')!;

  before(async function () {
    const packages = [{ name: 'haproxy', holds: '/usr/sbin/haproxy' }];
    skipBecause(this, 'haproxy', missingPackages(packages));
    const authority = await createAuthority();
    scene = await createIngressScene(await authority.issue('CN=nobody', 'server', ['nobody']));
    await scene.pod('blog');
    pod = await startPod();
  });
  beforeEach(async () => {
    for (const response of hanging) response.end();
    [orders, hanging] = [[], []];
    await release();
  });
  after(() => scene?.close());

  async function replacePod(): Promise<void> {
    const old = pod;
    pod = await startPod();
    scene.endPod(old);
    old.closeAllConnections();
  }

  it('sends each request once, to the next pod, and serves other routes and ACME solvers meanwhile', async () => {
    await hold();
    const startMs = Date.now();
    const bodies = ['1', '2', 'x'.repeat(1 << 20)];
    const responses = Promise.all(bodies.map(order));
    await untilWaiting(3);
    const { count, firstMs } = (await scene.activity())[0]!.pauses.get(pause)!;
    assert.equal(count, 3);
    assert.ok(Math.abs(firstMs - (startMs % TIME_MODULUS)) < 10_000, `${firstMs}`);
    assert.equal(await running(), 0);
    assert.equal((await scene.ask('http://blog.org/')).status, 200);
    assert.equal((await scene.ask('http://shop.org/.well-known/acme-challenge/a')).status, 200);
    assert.deepEqual(orders, ['']);
    await replacePod();
    await release();
    assert.deepEqual(
      (await responses).map(({ status }) => status),
      [200, 200, 200],
    );
    assert.deepEqual(orders.slice(1).sort(), bodies);
  });

  it('releases requests in the order in which they came', async () => {
    await hold();
    const responses: Promise<unknown>[] = [];
    for (const body of ['1', '2', '3']) {
      const sentMs = Date.now();
      responses.push(order(body));
      await untilWaiting(responses.length);
      // Each request looks for its release every 50 ms, so their delays must differ by more than that.
      if (body !== '3')
        await eventually(
          async () => Date.now() - sentMs,
          (ms) => ms > 1_500,
        );
    }
    await release();
    await Promise.all(responses);
    assert.deepEqual(orders, ['1', '2', '3']);
  });

  it('releases the requests of workers that reloads have replaced, also those behind an upload over HTTP/2', async () => {
    await hold();
    const session = connectHttp2(`http://127.0.0.1:${scene.httpPort}`);
    const send = async (body: string): Promise<unknown> => {
      const stream = session.request({ ':method': 'POST', ':authority': 'shop.org' }).end(body);
      return (await once(stream.resume(), 'response'))[0][':status'];
    };
    const statuses = [send('first'), order('second').then(({ status }) => status)];
    await untilWaiting(2);
    statuses.push(send('x'.repeat(1 << 20)), send('behind'));
    await eventually(waiting, (count) => count >= 3);
    await serve(another(11));
    statuses.push(order('third').then(({ status }) => status));
    await eventually(scene.activity, ([newest]) => newest!.pauses.has(pause));
    await replacePod();
    await serve(another(12));
    assert.equal((await scene.activity()).length, 3);
    await release(another(12));
    assert.deepEqual(await Promise.all(statuses), [200, 200, 200, 200, 200]);
    assert.equal(orders.length, 5);
    session.close();
  });

  for (const [name, limits] of [
    ['deadline', { forMs: 1_000 }],
    ['limit of one request', { limitMs: 200 }],
  ] as const) {
    it(`answers with a page at the ${name}, without a command from the peer`, async () => {
      const before = await failures();
      await hold(limits);
      const { status, headers, body } = await order('late');
      assert.deepEqual([status, headers['retry-after'], orders], [503, '5', []]);
      assert.match(body, /temporarily unavailable/);
      assert.equal(await failures(), before + 1);
      if ('forMs' in limits) assert.equal((await order('after')).status, 200);
    });
  }

  it('refuses the requests beyond its limit, and sends none whose client has left', async () => {
    const before = await failures();
    await hold();
    const sockets = Array.from({ length: HELD_REQUESTS_LIMIT }, () => {
      const socket = connect(scene.httpPort, '127.0.0.1');
      socket.write('POST / HTTP/1.1\r\nHost: shop.org\r\nContent-Length: 1\r\n\r\nx');
      return socket;
    });
    await untilWaiting(HELD_REQUESTS_LIMIT);
    assert.equal((await order('one more')).headers['retry-after'], '5');
    for (const socket of sockets) socket.destroy();
    await untilWaiting(0);
    await release();
    await order('new');
    assert.deepEqual(orders, ['new']);
    assert.equal(await failures(), before + HELD_REQUESTS_LIMIT + 1);
  });

  it('counts the running requests of a removed pod, but no event stream, and the responses of each pod', async () => {
    await scene.ask('http://shop.org/broken');
    const responses = ['slow', 'events'].map((path) => scene.ask(`http://shop.org/${path}`));
    await until('only one runs', async () => hanging.length === 2 && (await running()) === 1);
    const old = pod;
    pod = await startPod();
    scene.endPod(old);
    await serve();
    const busy = (await shopServers()).find((server) => server.running > 0);
    assert.deepEqual([busy?.address, busy?.isInUse, busy?.streams], ['127.0.0.1', false, 1]);
    for (const response of hanging) response.end();
    await Promise.all(responses);
    // The next pod gets the slot of the first.
    await replacePod();
    await serve();
    await Promise.all([scene.ask('http://shop.org/broken'), order('1'), order('2')]);
    const used = (await shopServers()).filter(({ isInUse, slot }) => isInUse && slot !== 'late');
    assert.deepEqual(
      used.map((one) => [one.slot, one.responses, one.failures]),
      [[busy?.slot, 3, 1]],
    );
  });
});
