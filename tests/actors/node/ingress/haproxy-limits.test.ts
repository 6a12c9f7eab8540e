// An object at or beyond a limit of HAProxy or the file system affects only itself.

import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { connect } from 'node:tls';
import { check } from '../../../../actors/node/ingress/haproxy/haproxy-program.ts';
import { findRejected } from '../../../../actors/node/ingress/proxy-probe.ts';
import { PATH_LIMIT } from '../../../../actors/objects/ingress/http-routes.ts';
import { missingPackages } from '../../../debian-packages.ts';
import { skipBecause } from '../../../skip-because.ts';
import { createAuthority, type Issued } from '../../api/certificates.ts';
import {
  classes,
  gatewayOf,
  httpRouteOf,
  ingressOf,
  secretOf,
  times,
  tlsFor,
} from '../../objects/ingress/proxy-objects.ts';
import { createIngressScene, type IngressScene } from './ingress-scene.ts';
import { weakCertificate } from './weak-certificate.ts';
import type { TestObject } from '../../../stored-objects.ts';

describe('HAProxy with objects at its limits', function () {
  let scene: IngressScene;
  let issued: Issued;
  let round = 0;

  before(async function () {
    skipBecause(
      this,
      'haproxy',
      missingPackages([{ name: 'haproxy', holds: '/usr/sbin/haproxy' }]),
    );
    const authority = await createAuthority();
    issued = await authority.issue('CN=shown', 'server', ['shown']);
    scene = await createIngressScene(await authority.issue('CN=nobody', 'server', ['nobody']));
    await scene.pod('web');
  });
  after(() => scene?.close());

  const statusOf = async (url: string, headers = {}): Promise<number> =>
    (await scene.ask(`http://${url}`, { headers })).status;
  /** Each time, a new Ingress of another namespace must be served as well. */
  const serve = async (...objects: readonly TestObject[]): Promise<void> => {
    const host = `new-${++round}.org`;
    const other = ingressOf('other/new', [`${host}/`], { 'temporal-redirect': `/${round}` });
    const served = await scene.serve(...classes(), gatewayOf('default/front'), other, ...objects);
    assert.ok(served.ok, served.ok ? '' : served.error.message);
    assert.equal(await statusOf(`${host}/`), 302);
  };
  const route = (name: string, rule: object): TestObject =>
    httpRouteOf(
      `default/${name}`,
      'default/front',
      [`${name}.org`],
      [{ backendRefs: [{ name: 'web', port: 80 }], ...rule }],
    );
  const shownTo = (servername: string): Promise<string> =>
    new Promise((settle, reject) => {
      const options = { host: '127.0.0.1', port: scene.httpsPort, servername };
      const socket = connect({ ...options, rejectUnauthorized: false }, () => {
        settle(String(socket.getPeerCertificate().subject.CN));
        socket.destroy();
      }).on('error', reject);
    });

  it('serves certificates with the longest names, and for more hosts than fit on a line', async () => {
    const long = (i: number): string =>
      `${times(3, () => 'h'.repeat(63)).join('.')}.${'x'.repeat(50)}.${i}`;
    const hosts = [times(2_500, (i) => `${i}.org`), times(400, long)];
    const namespace = 'n'.repeat(63);
    await serve(
      ...hosts.flatMap((some, i) => {
        const secret = `${'s'.repeat(252)}${i}`;
        const ingress = ingressOf(`${namespace}/i${i}`, [], {}, tlsFor(secret, ...some));
        return [ingress, secretOf(`${namespace}/${secret}`, issued)];
      }),
    );
    for (const host of ['0.org', '2499.org', long(399)]) assert.equal(await shownTo(host), 'shown');
    assert.deepEqual(scene.rejected(), []);
  });

  it('serves the longest path, and leaves out longer ones', async () => {
    const paths = [PATH_LIMIT, PATH_LIMIT + 1, PATH_LIMIT * 10].map((size) =>
      '/'.padEnd(size, 'p'),
    );
    await serve(
      ingressOf(
        'default/long',
        paths.map((path) => `x.org${path}`),
      ),
    );
    assert.deepEqual(
      [await statusOf(`x.org${paths[0]}`), await statusOf(`x.org${paths[1]}`)],
      [200, 404],
    );
  });

  it('takes annotations of the largest size and with the largest numbers', async () => {
    const text = 'a'.repeat(250_000);
    const all = [
      { 'permanent-redirect': `/${text}` },
      { 'permanent-redirect': '/moved', 'permanent-redirect-code': '200' },
      { 'enable-cors': 'true', 'cors-allow-headers': text },
      { 'enable-cors': 'true', 'cors-allow-origin': text },
      { 'limit-rps': '999999', 'limit-burst-multiplier': '999999' },
      { 'proxy-connect-timeout': '999999', 'proxy-body-size': '999999999g' },
    ];
    await serve(...all.map((settings, i) => ingressOf(`default/i${i}`, [`${i}.org/`], settings)));
    assert.deepEqual(
      [await statusOf('1.org/'), await statusOf('4.org/'), await statusOf('5.org/')],
      [301, 200, 200],
    );
    assert.deepEqual(scene.rejected(), ['i3 settings']);
  });

  it('treats names and values of headers and parameters as text', async () => {
    const [name, value] = ["a'#$%&*+^`|~", String.raw`-i "q" 'r' \n $HOME %[src] # } {`];
    const set = (text: string): object => ({
      filters: [
        { type: 'RequestHeaderModifier', requestHeaderModifier: { set: [{ name, value: text }] } },
      ],
    });
    await serve(
      route('header', { matches: [{ headers: [{ name, value }] }] }),
      route('brace', { matches: [{ headers: [{ name: 'a', value: '}' }] }] }),
      route('blank', { matches: [{ headers: [{ name: 'a', value: '\n' }] }] }),
      route('query', { matches: [{ queryParams: [{ name: "a'$", value: '1' }] }] }),
      route('set', set(`${value}\n`)),
      route('split', set('a\n  http-request return status 418')),
    );
    assert.deepEqual(
      [await statusOf('header.org/', { [name]: value }), await statusOf('header.org/')],
      [200, 404],
    );
    assert.equal((await scene.ask('http://query.org/', { path: "/?a'$=1" })).status, 200);
    const { headers } = JSON.parse((await scene.ask('http://set.org/')).body) as {
      headers: Record<string, string>;
    };
    assert.equal(headers[name], value);
    assert.deepEqual([await statusOf('split.org/'), await statusOf('blank.org/')], [500, 404]);
    assert.equal(await statusOf('brace.org/', { a: '}' }), 200);
  });

  it('needs every condition of a match, however many it has', async () => {
    const counts = [6, 7, 12, 13, 16];
    const conditions = (count: number) => times(count, (i) => ({ name: `n${i}`, value: '-1' }));
    const backendRefs = ['web', 'missing'].map((name) => ({ name, port: 80 }));
    const fullest = { method: 'GET', headers: conditions(16), queryParams: conditions(16) };
    await serve(
      ...counts.map((count) => route(`c${count}`, { matches: [{ headers: conditions(count) }] })),
      route('fullest', { matches: [fullest], backendRefs }),
    );
    for (const count of counts) {
      const statusWithout = (missing: number) =>
        statusOf(
          `c${count}.org/`,
          Object.fromEntries(times(count, (i) => [`n${i}`, i === missing ? '0' : '-1'])),
        );
      const statuses = await Promise.all(times(count + 1, statusWithout));
      assert.deepEqual(statuses, [...times(count, () => 404), 200]);
    }
  });

  it('gives up on a regular expression that takes too many steps', async () => {
    // The second alternative matches once the first has tried every way to split the letters.
    const matches = [{ path: { type: 'RegularExpression', value: '/(?:(?:a|aa)+b|a+cb)' } }];
    await serve(route('slow', { matches }));
    const statusWith = (count: number) => statusOf(`slow.org/${'a'.repeat(count)}cb`);
    assert.deepEqual(
      [await statusWith(15), await statusWith(27), await statusWith(270)],
      [200, 404, 404],
    );
  });

  it('finds 200 bad expressions and 60 weak certificates in one round, and names their owners', async () => {
    const weak = await weakCertificate(await createAuthority());
    const pattern = (name: string, value: string) =>
      route(name, { matches: [{ path: { type: 'RegularExpression', value } }] });
    const before = scene.rounds();
    await serve(
      ...times(200, (i) => [
        pattern(`r${i}-bad`, `/(${i}`),
        pattern(`r${i}-good`, `/(?i)${i}`),
      ]).flat(),
      ...times(60, (i) => [
        ingressOf(`default/w${i}-bad`, [], {}, tlsFor(`w${i}`, `w${i}.org`)),
        secretOf(`default/w${i}`, weak),
      ]).flat(),
    );
    assert.equal(scene.rounds() - before, 2);
    assert.equal(scene.rejected().length, 260);
    assert.ok(
      scene.rejected().every((one) => /^(r\d+-bad pattern|w\d+-bad certificate)$/.test(one)),
    );
    assert.equal(await statusOf('r199-good.org/199'), 200);
  });

  it('needs one run of HAProxy for some 50 bad expressions', async () => {
    const parts = times(500, (i) => ({
      mark: `${i}`,
      lines: [`backend b${i}`, "  acl a path -m reg '('"],
    }));
    let runs = 0;
    const rejected = await findRejected(parts, async (text) => {
      runs++;
      writeFileSync(join(scene.directory, 'count.cfg'), text);
      return (await check('/usr/sbin/haproxy', scene.directory, 'count.cfg'))?.lines;
    });
    assert.equal(rejected.length, 500);
    assert.ok(runs <= 10, `${runs} runs`);
  });
});

describe('a fault that HAProxy reports without a line', () => {
  const parts = times(100, (i) => ({ mark: `${i}`, lines: [`backend b${i}.`] }));

  it('is found by bisection, unless no part is to blame', async () => {
    const probe = async (text: string) => (/b(7|93)\./.test(text) ? [] : undefined);
    assert.deepEqual(await findRejected(parts, probe), ['7', '93']);
    assert.deepEqual(await findRejected(parts, async () => []), []);
  });
});
