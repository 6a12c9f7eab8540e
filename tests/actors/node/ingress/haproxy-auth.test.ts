// Authentication at a real HAProxy: passwords, authentication servers, and certificates of clients and pods.

import assert from 'node:assert/strict';
import { createServer, type IncomingMessage } from 'node:http';
import { createServer as createHttpsServer } from 'node:https';
import { missingPackages } from '../../../debian-packages.ts';
import { skipBecause } from '../../../skip-because.ts';
import { createAuthority, type TestAuthority } from '../../api/certificates.ts';
import { createIngressScene, echoed, ingress, leading, nginx } from './ingress-scene.ts';
import type { IngressScene } from './ingress-scene.ts';
import type { TestObject } from '../../../stored-objects.ts';

type Values = Readonly<Record<string, string>>;

const PASSWORD = 'pass:wörd';
/** Made by OpenSSL and crypt(3). */
const HASHES = {
  apr1: '$apr1$qtfU2TVT$EB40ldoztgCI8mT0nZgz.0',
  md5: '$1$EoTh1Tgl$pA3LrIpLFBAJ4qEkTVvmQ1',
  sha512:
    '$6$OimUF3RVpNJuPdr2$DCinQcZsKpbbYCdY5hu3oa2wM/6IJ2ZtU8BmDcOU3ZOu5Dl5k6qH4urZBF27HRvz7Lhjrnm4nBDMUvHZeav1N1',
  bcrypt: '$2y$05$abcdefghijklmnopqrstuufCq7KSx/yTY1N2WBDUpQoHYqabOcAn2',
  sha: '{SHA}NMfTLf4kql4x98PMVl16orqGin0=',
};

const secret = (name: string, values: Values): TestObject => {
  const data = Object.fromEntries(
    Object.entries(values).map(([key, value]) => [key, Buffer.from(value).toString('base64')]),
  );
  return { kind: 'Secret', object: { metadata: { name, namespace: 'default' }, data } };
};
const login = (user: string, password = PASSWORD): Values => ({
  authorization: `Basic ${Buffer.from(`${user}:${password}`).toString('base64')}`,
});

const USERS = secret('users', {
  auth: Object.entries(HASHES)
    .map((entry) => entry.join(':'))
    .join('\r\n'),
});
const BASIC = { 'auth-type': 'basic', 'auth-secret': 'users' };
const EXTERNAL = { 'auth-url': 'http://gate.default.svc.cluster.local/check?at=$host' };

describe('HAProxy with authentication', function () {
  let scene: IngressScene;
  let authority: TestAuthority;
  let asked: IncomingMessage;

  before(async function () {
    skipBecause(
      this,
      'haproxy',
      missingPackages([{ name: 'haproxy', holds: '/usr/sbin/haproxy' }]),
    );
    authority = await createAuthority();
    scene = await createIngressScene(await authority.issue('CN=nobody', 'server', ['nobody']));
    await scene.pod('a');
    // Answers with the status that the client's cookie names.
    const gate = createServer((incoming, response) => {
      asked = incoming;
      const headers = {
        'x-user': 'ann',
        'set-cookie': ['a=1', 'b=2'],
        'www-authenticate': 'Bearer',
      };
      response.writeHead(Number(incoming.headers.cookie ?? 401), headers).end();
    });
    await scene.pod('gate', gate);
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
  const status = async (host: string, headers: Values = {}): Promise<number> =>
    (await scene.ask(`http://${host}/`, { headers })).status;

  it('checks passwords in the formats of htpasswd', async () => {
    await serve(
      USERS,
      secret('map', { ann: HASHES.apr1 }),
      at('x.org/', { ...BASIC, 'auth-realm': 'Say "friend"', 'enable-cors': 'true' }),
      at('map.org/', { ...BASIC, 'auth-secret': 'default/map', 'auth-secret-type': 'auth-map' }),
      at('missing.org/', { ...BASIC, 'auth-secret': 'none' }),
    );
    for (const user of Object.keys(HASHES)) {
      const tries = [login(user), login(user, 'wrong'), login(user), login(user, '')];
      const statuses: number[] = [];
      for (const headers of tries) statuses.push(await status('x.org', headers));
      assert.deepEqual(statuses, [200, 401, 200, 401], user);
    }
    assert.equal(await status('x.org', login('nobody')), 401);
    const { headers } = await scene.ask('http://x.org/', { headers: { origin: 'https://o.org' } });
    assert.equal(headers['www-authenticate'], String.raw`Basic realm="Say \"friend\""`);
    assert.equal(headers['access-control-allow-origin'], '*');
    const passed = echoed(await scene.ask('http://map.org/', { headers: login('ann') }));
    assert.equal(passed.headers['authorization'], undefined);
    assert.equal(await status('missing.org', login('apr1')), 503);
  });

  it('asks an authentication server, and passes on only its headers', async () => {
    await serve(
      at('x.org/', { ...EXTERNAL, 'auth-response-headers': 'X-User, X-Role' }),
      at('in.org/', { ...EXTERNAL, 'auth-signin': 'https://$host/start', 'auth-method': 'POST' }),
      at('down.org/', { 'auth-url': 'http://auth.example/' }),
    );
    const headers = { cookie: '202', 'x-user': 'root', 'x-role': 'root', 'x-skein-auth-host': 'x' };
    const answer = await scene.ask('http://x.org/p?q', { method: 'POST', body: 'data', headers });
    const pod = echoed(answer).headers;
    assert.deepEqual(
      [pod['x-user'], pod['x-role'], pod['content-length']],
      ['ann', undefined, '4'],
    );
    assert.deepEqual(
      Object.keys(pod).filter((name) => name.startsWith('x-skein')),
      [],
    );
    assert.deepEqual(answer.headers['set-cookie'], ['a=1', 'b=2']);
    assert.deepEqual(
      [
        asked.method,
        asked.url,
        ...['host', 'x-original-url', 'x-original-method'].map((name) => asked.headers[name]),
      ],
      ['GET', '/check?at=x.org', 'gate.default.svc.cluster.local', 'http://x.org/p?q', 'POST'],
    );
    const refused = await scene.ask('http://x.org/');
    assert.deepEqual([refused.status, refused.headers['www-authenticate']], [401, 'Bearer']);
    assert.equal(await status('x.org', { cookie: '403' }), 403);
    assert.equal(await status('x.org', { cookie: '302' }), 500);
    assert.equal(await status('down.org', { cookie: '200' }), 500);
    const { location } = (await scene.ask('http://in.org/a?b=c&d')).headers;
    assert.equal(location, 'https://in.org/start?rd=http://in.org%2Fa%3Fb%3Dc%26d');
    assert.equal(asked.method, 'POST');
  });

  it('serves an authentication URL at the host of the request itself', async () => {
    const own = { 'auth-url': 'https://$host/oauth2/auth' };
    await serve(
      at('x.org/', own),
      at('x.org/oauth2', { 'force-ssl-redirect': 'true' }, 'gate'),
      at('loop.org/', own),
    );
    assert.deepEqual([await status('x.org', { cookie: '200' }), await status('x.org')], [200, 401]);
    assert.deepEqual([asked.url, asked.headers['x-real-ip']], ['/oauth2/auth', '127.0.0.1']);
    assert.equal(await status('loop.org'), 500);
  });

  it('needs all checks, or with satisfy any one of them', async () => {
    const both = { ...BASIC, ...EXTERNAL, 'auth-response-headers': 'X-User' };
    await serve(
      USERS,
      at('all.org/', both),
      at('any.org/', { ...both, satisfy: 'any', 'whitelist-source-range': '127.0.0.2' }),
    );
    const tries = [{}, login('sha'), { cookie: '200' }, { ...login('sha'), cookie: '200' }];
    const statuses = (host: string) => Promise.all(tries.map((headers) => status(host, headers)));
    assert.deepEqual(await statuses('all.org'), [401, 401, 401, 200]);
    assert.deepEqual(await statuses('any.org'), [401, 200, 200, 200]);
    const inside = { localAddress: '127.0.0.2', headers: { 'x-user': 'root' } };
    assert.equal(echoed(await scene.ask('http://any.org/', inside)).headers['x-user'], undefined);
  });

  it("applies the zone's authentication server unless an Ingress opts out", async () => {
    scene.configure({ 'global-auth-url': EXTERNAL['auth-url'] });
    await serve(at('x.org/'), at('open.org/', { 'enable-global-auth': 'false' }));
    assert.deepEqual([await status('x.org'), await status('open.org')], [401, 200]);
  });

  it('asks for client certificates at the whole host', async () => {
    const other = await createAuthority();
    const issue = async (from: TestAuthority, name: string): Promise<object> => {
      const { certificate, key } = await from.issue(`CN=${name}`, 'client', []);
      return { cert: certificate, key };
    };
    const [ann, bob, stranger] = await Promise.all([
      issue(authority, 'ann'),
      issue(authority, 'bob'),
      issue(other, 'ann'),
    ]);
    await serve(
      secret('ca', { 'ca.crt': authority.certificate }),
      secret('other', { 'ca.crt': other.certificate }),
      at('x.org/', {
        'auth-tls-secret': 'default/ca',
        'auth-tls-match-cn': 'CN=(ann|cy)',
        'auth-tls-pass-certificate-to-upstream': 'true',
      }),
      at('x.org/b'),
      at('y.org/', { 'auth-tls-secret': 'other', 'auth-tls-verify-client': 'optional' }),
    );
    const { headers } = echoed(await scene.ask('https://x.org/b', ann));
    assert.deepEqual(
      [headers['ssl-client-verify'], headers['ssl-client-subject-dn']],
      ['SUCCESS', 'CN=ann'],
    );
    assert.match(
      decodeURIComponent(headers['ssl-client-cert']!),
      /^-----BEGIN CERTIFICATE-----\n[\w+/=]+\n-----END/,
    );
    assert.equal((await scene.ask('https://x.org/b')).status, 400);
    assert.equal(await status('x.org'), 400);
    assert.equal((await scene.ask('https://x.org/', bob)).status, 403);
    await assert.rejects(scene.ask('https://x.org/', stranger));
    assert.equal(
      (
        await scene.ask('https://y.org/', {
          ...stranger,
          headers: { host: 'x.org' },
          servername: 'y.org',
        } as object)
      ).status,
      421,
    );
    const claimed = { headers: { 'ssl-client-subject-dn': 'CN=root' } };
    const anonymous = echoed(await scene.ask('https://y.org/', claimed)).headers;
    assert.deepEqual(
      [anonymous['ssl-client-verify'], anonymous['ssl-client-subject-dn']],
      ['NONE', undefined],
    );
  });

  it('verifies pods, and presents a certificate to them', async () => {
    const server = await authority.issue('CN=pod', 'server', ['pod.example']);
    const client = await authority.issue('CN=proxy', 'client', []);
    const options = {
      cert: server.certificate,
      key: server.key,
      ca: authority.certificate,
      requestCert: true,
    };
    await scene.pod(
      'tls',
      createHttpsServer(options, (_, response) => response.end()),
    );
    const verified = {
      'backend-protocol': 'HTTPS',
      'proxy-ssl-secret': 'pair',
      'proxy-ssl-verify': 'on',
      'proxy-next-upstream': 'off',
    };
    await serve(
      secret('pair', {
        'ca.crt': authority.certificate,
        'tls.crt': client.certificate,
        'tls.key': client.key,
      }),
      at(
        'x.org/',
        { ...verified, 'proxy-ssl-name': 'pod.example', 'proxy-ssl-server-name': 'on' },
        'tls',
      ),
      at('y.org/', { ...verified, 'proxy-ssl-name': 'other.example' }, 'tls'),
    );
    assert.deepEqual([await status('x.org'), await status('y.org')], [200, 503]);
  });
});
