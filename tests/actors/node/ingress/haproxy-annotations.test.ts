// The annotations and settings of ingress-nginx at a real HAProxy: canaries, variables, limits and load balancers.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { Agent, createServer, request, type IncomingMessage } from 'node:http';
import { connect as connectHttp2 } from 'node:http2';
import { createServer as createHttpsServer } from 'node:https';
import { connect } from 'node:net';
import { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { missingPackages } from '../../../debian-packages.ts';
import { skipBecause } from '../../../skip-because.ts';
import { createAuthority, type Issued } from '../../api/certificates.ts';
import { classes, gatewayOf, httpRouteOf, times } from '../../objects/ingress/proxy-objects.ts';
import { createIngressScene, echoed, ingress, leading, nginx } from './ingress-scene.ts';
import type { Echo, IngressScene } from './ingress-scene.ts';
import type { TestObject } from '../../../stored-objects.ts';

type Values = Readonly<Record<string, string>>;

describe('HAProxy with the annotations of ingress-nginx', function () {
  let scene: IngressScene;
  let own: Issued;

  before(async function () {
    skipBecause(
      this,
      'haproxy',
      missingPackages([{ name: 'haproxy', holds: '/usr/sbin/haproxy' }]),
    );
    own = await (await createAuthority()).issue('CN=nobody', 'server', ['nobody']);
    scene = await createIngressScene(own);
    for (const name of ['a', 'b']) await scene.pod(name);
  });
  afterEach(() => scene?.configure({}));
  after(() => scene?.close());

  const serve = async (...objects: readonly TestObject[]): Promise<void> => {
    const served = await scene.serve(...objects);
    assert.ok(served.ok, served.ok ? '' : served.error.message);
    assert.deepEqual(scene.rejected(), []);
  };
  let count = 0;
  const at = (url: string, annotations: Values = {}, service = 'a'): TestObject =>
    ingress(`i${count++}`, leading({ [url]: service }), nginx(annotations));
  const seen = async (url: string, headers: Values = {}): Promise<Echo> =>
    echoed(await scene.ask(`http://${url}`, { headers }));
  const redirect = async (url: string, headers: Values = {}): Promise<string> => {
    const answer = await scene.ask(`http://${url}`, { headers });
    return `${answer.status} ${answer.headers.location}`;
  };
  const names = async (tries: number, url: string, headers: Values = {}): Promise<string> => {
    const all = await Promise.all(times(tries, () => seen(url, headers)));
    return [...new Set(all.map(({ name }) => name))].sort().join();
  };

  it('chooses a canary by header, then cookie, then weight', async () => {
    const rules = { canary: 'true', 'canary-by-header': 'X-New', 'canary-by-cookie': 'new' };
    const canaries = {
      'none.org/': rules,
      'all.org/': { ...rules, 'canary-weight': '1000', 'canary-weight-total': '1000' },
      'half.org/': { canary: 'true', 'canary-weight': '100', 'canary-weight-total': '200' },
      'value.org/': { ...rules, 'canary-by-header-value': 'v 2', 'canary-by-header-pattern': '.' },
      'pattern.org/': { ...rules, 'canary-by-header-pattern': '^eu-(1|2)$' },
    };
    await serve(
      ...Object.entries(canaries).flatMap(([url, some]) => [at(url, some, 'b'), at(url)]),
      at('empty.org/'),
      at('empty.org/', { canary: 'true', 'canary-weight': '100' }, 'missing'),
      at('inherit.org/x/(.*)', { 'rewrite-target': '/$1' }),
      at('inherit.org/x/(.*)', { ...rules, 'rewrite-target': '/other' }, 'b'),
    );
    for (const [url, headers, expected] of [
      ['none.org/', {}, 'a'],
      ['none.org/', { 'x-new': 'always', cookie: 'new=never' }, 'b'],
      ['none.org/', { 'x-new': 'perhaps', cookie: 'x=1; new=always' }, 'b'],
      ['all.org/', {}, 'b'],
      ['all.org/', { 'x-new': 'never', cookie: 'new=always' }, 'a'],
      ['all.org/', { cookie: 'new=never' }, 'a'],
      ['value.org/', { 'x-new': 'v 2' }, 'b'],
      ['value.org/', { 'x-new': 'always' }, 'a'],
      ['pattern.org/', { 'x-new': 'eu-2' }, 'b'],
      ['pattern.org/', { 'x-new': 'eu-3' }, 'a'],
      ['empty.org/', {}, 'a'],
    ] as const) {
      assert.equal(await names(3, url, headers), expected, `${url} ${JSON.stringify(headers)}`);
    }
    assert.equal(await names(40, 'half.org/'), 'a,b');
    const { name, url } = await seen('inherit.org/x/y', { 'x-new': 'always' });
    assert.deepEqual([name, url], ['b', '/y']);
  });

  it('keeps a session with its side of a canary, with the attributes of the cookie', async () => {
    const cookie = {
      affinity: 'cookie',
      'session-cookie-name': 'S',
      'session-cookie-samesite': 'Lax',
    };
    await serve(
      at('x.org/shop', { ...cookie, 'session-cookie-max-age': '60' }),
      at('x.org/shop', { canary: 'true', 'canary-weight': '50' }, 'b'),
    );
    const first = await scene.ask('https://x.org/shop');
    const cookies = first.headers['set-cookie']!;
    assert.match(cookies[0]!, /^S=\w+; Path=\/shop; Max-Age=60; SameSite=Lax; HttpOnly; Secure$/);
    const sent = cookies.map((one) => one.split(';')[0]).join('; ');
    assert.equal(await names(20, 'x.org/shop', { cookie: sent }), echoed(first).name);
  });

  it('fills in variables and capture groups', async () => {
    await serve(
      at('uri.org/', { 'permanent-redirect': 'https://new.org$request_uri' }),
      at('parts.org/', {
        'temporal-redirect': '$scheme://${host}x$uri$is_args$args#$arg_b$cookie_c',
      }),
      at('group.org/(a+)/(.*)', { 'use-regex': 'true', 'permanent-redirect': '/$2/$1b' }),
      at('url.org/(.*)', { 'rewrite-target': 'https://new.org/$1' }),
      at('query.org/u/(.*)', { 'rewrite-target': '/user?id=$1' }),
      at('drop.org/', { 'rewrite-target': '/only?' }),
      at('same.org/', { 'rewrite-target': '/' }),
      at('star.org/app/.*', { 'rewrite-target': '/' }),
      at('star.org/v[0-9]+', {}, 'b'),
      at('head.org/(\\w+)(/.*)', {
        'rewrite-target': '$2',
        'x-forwarded-prefix': '/$1',
        'upstream-vhost': '$service_name.$namespace.$host',
        'configuration-snippet': `proxy_set_header X-Was "$request_uri $http_x_in";\nmore_set_headers "X-Id: $req_id" 'X-B: 100%';`,
      }),
      at('unknown.org/', { 'permanent-redirect': 'https://new.org/$geoip_city' }),
    );
    assert.equal(await redirect('uri.org/a%20b?c=1'), '301 https://new.org/a%20b?c=1');
    assert.equal(
      await redirect('parts.org/p?b=2', { cookie: 'c=3' }),
      '302 http://parts.orgx/p?b=2#23',
    );
    assert.equal(await redirect('parts.org/p'), '302 http://parts.orgx/p#');
    assert.equal(await redirect('group.org/aa/c'), '301 /c/aab');
    assert.equal(await redirect('url.org/a/b?c=1'), '302 https://new.org/a/b?c=1');
    assert.equal(await redirect('url.org/'), '302 https://new.org/');
    assert.equal((await seen('query.org/u/7?a=b')).url, '/user?id=7&a=b');
    assert.equal((await seen('drop.org/x?a=b')).url, '/only');
    assert.equal((await seen('same.org/x/y')).url, '/x/y');
    assert.equal((await seen('star.org/APP/x')).url, '/');
    assert.equal((await seen('star.org/v12')).name, 'b');
    const answer = await scene.ask('http://head.org/shop/cart?a', { headers: { 'x-in': '1, 2' } });
    const { url, headers } = echoed(answer);
    assert.deepEqual(
      [
        url,
        headers['x-forwarded-prefix'],
        headers['host'],
        headers['x-was'],
        answer.headers['x-b'],
      ],
      ['/cart?a', '/shop', 'a.default.head.org', '/shop/cart?a 1, 2', '100%'],
    );
    assert.match(headers['x-request-id']!, /^[\da-f]{32}$/);
    assert.equal(answer.headers['x-id'], headers['x-request-id']);
    assert.equal(await redirect('unknown.org/'), '503 undefined');
  });

  it('matches a path beyond ASCII in every encoding', async () => {
    await serve(
      at('x.org/'),
      at('x.org/café', {}, 'b'),
      at('r.org/caf%C3%A9/(.*)', { 'rewrite-target': '/$1' }),
    );
    for (const path of ['caf%C3%A9', 'caf%c3%A9/%zz'])
      assert.equal((await seen(`x.org/${path}`)).name, 'b');
    assert.equal((await seen('x.org/caf%25C3%25A9')).name, 'a');
    assert.equal((await seen('r.org/caf%c3%a9/th%C3%A9')).url, '/th%C3%A9');
  });

  it('serves aliases, the other name of www, and a standby Service', async () => {
    await serve(
      at('x.org/', { 'server-alias': 'y.org, taken.org', 'from-to-www-redirect': 'true' }),
      at('x.org/b', {}, 'b'),
      at('taken.org/', {}, 'b'),
      at('down.org/', { 'default-backend': 'b' }, 'missing'),
      at('up.org/', { 'default-backend': 'b' }),
    );
    const urls = ['y.org/', 'y.org/b', 'taken.org/', 'down.org/', 'up.org/'];
    assert.deepEqual(await Promise.all(urls.map((url) => names(1, url))), [
      'a',
      'b',
      'b',
      'b',
      'a',
    ]);
    assert.equal(await redirect('www.x.org/p?q'), `308 http://x.org:${scene.httpPort}/p?q`);
  });

  it('sends a key to the same pod, whatever the order of pods', async () => {
    const pods = times(4, (i) => createServer((_, response) => response.end(`{"name":"${i}"}`)));
    for (const pod of pods) await scene.pod('many', pod);
    const hashed = at('x.org/', { 'upstream-hash-by': '${arg_key}-text' }, 'many');
    const chosen = (): Promise<string[]> =>
      Promise.all(times(24, (i) => names(2, `x.org/?key=${i}`)));
    await serve(hashed);
    const before = await chosen();
    assert.ok(
      before.every((name) => name.length === 1) && new Set(before).size > 1,
      before.join(' '),
    );
    scene.endPod(pods[0]!);
    await serve(hashed);
    const after = await chosen();
    assert.deepEqual(
      after.filter((_, i) => before[i] !== '0'),
      before.filter((name) => name !== '0'),
    );
  });

  it('rewrites the redirects and cookies of pods, and retries on the named errors', async () => {
    let calls = 0;
    const headers = {
      location: 'http://inner:8080/a',
      'set-cookie': 'k=v; Domain=inner; Path=/in/x',
    };
    await scene.pod(
      'moved',
      createServer((_, response) => response.writeHead(calls++ ? 302 : 503, headers).end()),
    );
    const annotations = {
      'proxy-redirect-from': 'http://inner:8080/',
      'proxy-redirect-to': 'https://$host/app/',
      'proxy-cookie-domain': 'inner $host',
      'proxy-cookie-path': '/in/ /',
      'proxy-next-upstream': 'error http_503',
    };
    await serve(at('x.org/', annotations, 'moved'));
    const answer = await scene.ask('http://x.org/');
    assert.deepEqual(
      [answer.status, answer.headers.location, answer.headers['set-cookie']],
      [302, 'https://x.org/app/a', ['k=v; Domain=x.org; Path=/x']],
    );
  });

  it('limits bodies that are chunked, or streamed over HTTP/2', async () => {
    const completed: number[] = [];
    const sink = createServer((incoming, response) => {
      text(incoming).then(
        (body) => response.end(String(completed.push(body.length))),
        () => undefined,
      );
    });
    await scene.pod('sink', sink);
    await serve(at('x.org/', { 'proxy-body-size': '100k' }, 'sink'));
    const body = (kib: number): Readable =>
      Readable.from(times(kib, () => Buffer.alloc(1_024, 'x')));
    const chunked = async (kib: number): Promise<number | undefined> => {
      const sent = request({
        host: '127.0.0.1',
        port: scene.httpPort,
        method: 'POST',
        headers: { host: 'x.org' },
        agent: false,
      });
      body(kib).pipe(sent.on('error', () => undefined));
      const [answer] = (await once(sent, 'response')) as [IncomingMessage];
      return answer.resume().statusCode;
    };
    const session = connectHttp2(`https://127.0.0.1:${scene.httpsPort}`, {
      rejectUnauthorized: false,
    });
    const streamed = async (kib: number): Promise<unknown> => {
      const sent = session.request({ ':method': 'POST', ':authority': 'x.org' });
      body(kib).pipe(sent.on('error', () => undefined));
      return ((await once(sent, 'response')) as [Values])[0][':status'];
    };
    try {
      assert.deepEqual([await chunked(100), await chunked(101)], [200, 413]);
      assert.deepEqual([await streamed(100), await streamed(101)], [200, 413]);
    } finally {
      session.destroy();
    }
    assert.deepEqual(completed, [102_400, 102_400]);
  });

  it('passes large headers in both directions, up to the limit', async () => {
    const mirror = createServer({ maxHeaderSize: 1 << 20 }, ({ url }, response) => {
      response.setHeader(
        'set-cookie',
        times(Number(url!.slice(1)), (i) => `c${i}=${'x'.repeat(1_000)}`),
      );
      response.end();
    });
    await scene.pod('cookies', mirror);
    const statuses = async (kb: number): Promise<readonly number[]> => [
      (await scene.ask('http://x.org/0', { headers: { cookie: 'x'.repeat(kb * 1_000) } })).status,
      (await scene.ask(`http://x.org/${kb}`)).status,
    ];
    await serve(at('x.org/', {}, 'cookies'));
    assert.deepEqual(
      [await statuses(30), await statuses(41)],
      [
        [200, 200],
        [400, 502],
      ],
    );
    await serve(at('x.org/', { 'proxy-buffer-size': '128k' }, 'cookies'));
    assert.deepEqual(await statuses(120), [200, 200]);
    scene.configure({ 'large-client-header-buffers': '4 64k' });
    await serve(at('x.org/', {}, 'cookies'));
    assert.deepEqual(await statuses(250), [200, 200]);
  });

  it('ends a response that streams beyond the timeout of its HTTPRoute', async () => {
    const endless = createServer(({ url }, response) => {
      if (url === '/short') return void response.end('done');
      const timer = setInterval(() => response.write('x'), 20);
      response.on('close', () => clearInterval(timer));
    });
    await scene.pod('endless', endless);
    const rule = { backendRefs: [{ name: 'endless', port: 80 }], timeouts: { request: '1s' } };
    await serve(
      classes()[1]!,
      gatewayOf('default/g'),
      httpRouteOf('default/r', 'default/g', ['x.org'], [rule]),
    );
    assert.equal((await scene.ask('http://x.org/short')).body, 'done');
    await assert.rejects(scene.ask('http://x.org/'), { code: 'ECONNRESET' });
  });

  it('believes the forwarded headers of trusted load balancers only', async () => {
    const objects = [
      at('x.org/', { 'force-ssl-redirect': 'true' }),
      at('office.org/', { 'whitelist-source-range': '192.0.2.0/24' }),
    ];
    const forwarded = {
      'x-forwarded-for': '198.51.100.1, 192.0.2.7, 10.0.0.9',
      'x-forwarded-proto': 'https',
    };
    scene.configure({
      'use-forwarded-headers': 'true',
      'proxy-real-ip-cidr': '127.0.0.2, 10.0.0.0/8',
      hsts: 'true',
    });
    await serve(...objects);
    const agent = new Agent({ keepAlive: true, maxSockets: 1, localAddress: '127.0.0.2' });
    const balanced = (host: string, headers: Values) =>
      scene.ask(`http://${host}/`, { headers, agent });
    const answer = await balanced('x.org', forwarded);
    const { headers } = echoed(answer);
    assert.deepEqual(
      ['x-real-ip', 'x-forwarded-for', 'x-forwarded-proto', 'x-forwarded-port'].map(
        (name) => headers[name],
      ),
      ['192.0.2.7', '192.0.2.7', 'https', '443'],
    );
    assert.match(answer.headers['strict-transport-security']!, /^max-age=/);
    assert.equal((await balanced('office.org', forwarded)).status, 200);
    // The same connection now carries the requests of other clients.
    for (const client of [
      {},
      { 'x-forwarded-for': '192.0.2.7, unknown' },
      { 'x-forwarded-for': '192.0.2.7, 203.0.113.1' },
    ]) {
      assert.equal((await balanced('office.org', client)).status, 403, JSON.stringify(client));
    }
    agent.destroy();
    assert.match(await redirect('x.org/', forwarded), /^308 /);
    assert.match(await redirect('office.org/', forwarded), /^403 /);
  });

  it('takes the PROXY protocol from trusted load balancers only', async () => {
    scene.configure({ 'use-proxy-protocol': 'true', 'proxy-real-ip-cidr': '127.0.0.2' });
    await serve(at('x.org/'));
    const send = (localAddress: string): Promise<string> => {
      const socket = connect({ host: '127.0.0.1', port: scene.httpPort, localAddress });
      socket.write(
        'PROXY TCP4 192.0.2.7 192.0.2.1 5000 80\r\nGET / HTTP/1.0\r\nHost: x.org\r\n\r\n',
      );
      return text(socket);
    };
    assert.match(await send('127.0.0.2'), /"x-real-ip":"192.0.2.7"/);
    assert.match(await send('127.0.0.1'), /^HTTP\/1.1 400/);
    assert.equal((await seen('x.org/')).headers['x-real-ip'], '127.0.0.1');
  });

  it("applies the zone's other settings", async () => {
    const headers = {
      kind: 'ConfigMap',
      object: { metadata: { namespace: 'ops', name: 'h' }, data: { 'X-At': '$host' } },
    } as const;
    scene.configure({
      'add-headers': 'ops/h',
      'hide-headers': 'Date',
      'use-gzip': 'true',
      'proxy-body-size': '1k',
      'block-cidrs': '127.0.0.2',
      'ssl-protocols': 'TLSv1.3',
      'ssl-ciphers': 'ECDHE+AESGCM',
    });
    await serve(headers, at('x.org/'), at('big.org/', { 'proxy-body-size': '0' }));
    const answer = await scene.ask('https://x.org/', { headers: { 'accept-encoding': 'gzip' } });
    assert.deepEqual(
      ['x-at', 'date', 'content-encoding'].map((name) => answer.headers[name]),
      ['x.org', undefined, 'gzip'],
    );
    const post = { method: 'POST', body: 'x'.repeat(2_000) };
    assert.equal((await scene.ask('http://x.org/', post)).status, 413);
    assert.equal((await scene.ask('http://big.org/', post)).status, 200);
    assert.equal((await scene.ask('http://x.org/', { localAddress: '127.0.0.2' })).status, 403);
    await assert.rejects(scene.ask('https://x.org/', { maxVersion: 'TLSv1.2' } as object));
  });

  it('passes TLS through to a pod, unless the host has a restriction', async () => {
    const keys = { cert: own.certificate, key: own.key };
    await scene.pod(
      'tls',
      createHttpsServer(keys, ({ headers }, response) =>
        response.end(headers['x-real-ip'] ?? 'direct'),
      ),
    );
    const passed = { 'ssl-passthrough': 'true', 'backend-protocol': 'HTTPS' };
    await serve(
      at('x.org/', passed, 'tls'),
      at('y.org/', { ...passed, 'denylist-source-range': '192.0.2.1' }, 'tls'),
    );
    assert.equal((await scene.ask('https://x.org/')).body, 'direct');
    assert.equal((await scene.ask('https://y.org/')).body, '127.0.0.1');
  });

  it('ends a request that an external host sends back again and again', async () => {
    const back = createServer(({ headers }, response) => {
      void scene
        .ask('http://x.org/', { headers })
        .then(({ status }) => response.writeHead(status).end());
    });
    await scene.pod('external', back);
    const spec = { type: 'ExternalName', externalName: 'loop.example' };
    const alias = {
      kind: 'Service',
      object: { metadata: { namespace: 'default', name: 'alias' }, spec },
    } as const;
    await serve(alias, at('x.org/', {}, 'alias'));
    assert.equal((await scene.ask('http://x.org/')).status, 508);
  });
});
