// One address reaches the API of every zone: the TLS server name (SNI) selects the zone, and no peer in between
// decrypts.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect as connectHttp2 } from 'node:http2';
import { request } from 'node:https';
import { connect, createServer, type AddressInfo, type Server, type Socket } from 'node:net';
import { setImmediate as turn } from 'node:timers/promises';
import { connect as connectTls } from 'node:tls';
import * as fc from 'fast-check';
import { readHello } from '../../../../actors/api/http/client-hello.ts';
import { startHttpsServer, type ApiServer } from '../../../../actors/api/http/https-server.ts';
import { serverNameOf } from '../../../../actors/objects/federation/server-names.ts';
import { failed, ok, SkeinError } from '../../../../runtime/index.ts';
import { createAuthority, type Issued, type TestAuthority } from '../certificates.ts';
import { createFixture, type Fixture } from '../api-fixture.ts';
import { realClock } from './https-fixture.ts';

const portOf = (server: Server): number => (server.address() as AddressInfo).port;

async function listening(onConnection: (socket: Socket) => void): Promise<Server> {
  const server = createServer(onConnection).listen(0, '127.0.0.1');
  await once(server, 'listening');
  return server;
}

/** The first bytes of a TLS client. */
async function helloFor(servername: string | undefined): Promise<Buffer> {
  const server = await listening(() => undefined);
  const client = connectTls({
    port: portOf(server),
    host: '127.0.0.1',
    ...(servername !== undefined && { servername }),
  });
  client.on('error', () => undefined);
  const [socket] = (await once(server, 'connection')) as [Socket];
  const [hello] = (await once(socket, 'data')) as [Buffer];
  client.destroy();
  socket.destroy();
  server.close();
  return hello;
}

describe('the hello of a TLS client', () => {
  it('yields the server name once it is complete, in however many records', async () => {
    const hello = await helloFor('office.zone.skein.internal');
    for (let length = 0; length < hello.length; length++) {
      assert.deepEqual(readHello(hello.subarray(0, length)), { type: 'incomplete' });
    }
    const read = { type: 'read', serverName: 'office.zone.skein.internal' };
    assert.deepEqual(readHello(hello), read);
    const record = (part: Buffer): Buffer =>
      Buffer.concat([Buffer.from([22, 3, 1, part.length >> 8, part.length & 255]), part]);
    const halves = [hello.subarray(5, 80), hello.subarray(80)].map(record);
    assert.deepEqual(readHello(Buffer.concat(halves)), read);
    assert.deepEqual(readHello(await helloFor(undefined)), { type: 'read', serverName: undefined });
  });

  it('is read without trouble whatever its bytes are', async () => {
    const hello = await helloFor('office.zone.skein.internal');
    const spoiled = fc
      .array(fc.tuple(fc.nat(hello.length - 1), fc.nat(255)), { maxLength: 5 })
      .map((changes) => {
        const bytes = Buffer.from(hello);
        for (const [at, value] of changes) bytes[at] = value;
        return bytes;
      });
    await fc.assert(
      fc.property(fc.oneof(spoiled, fc.uint8Array()), (bytes) => {
        assert.match(readHello(Buffer.from(bytes)).type, /^(incomplete|read)$/);
      }),
    );
    assert.equal(readHello(Buffer.from('GET / HTTP/1.1\r\n\r\n')).type, 'read');
  });
});

describe('the API of every zone at one address', () => {
  const authorities = new Map<string, TestAuthority>();
  const servers = new Map<string, ApiServer>();
  const silent = new Set<string>();
  const others = new Map<string, string[]>();
  let anna: Issued;
  let office: Fixture;

  /** A zone that knows the other one. */
  async function raise(zone: string, other: string): Promise<void> {
    const authority = authorities.get(zone)!;
    const fixture = await createFixture({});
    const { gateway, log } = fixture;
    const serving = await authority.issue('CN=p', 'server', ['127.0.0.1', serverNameOf(zone)]);
    others.set(zone, [other]);
    const server = await startHttpsServer({
      host: '127.0.0.1',
      port: 0,
      tls: {
        ...serving,
        clientAuthority: authority.certificate,
        remoteZoneAuthorities: new Map(
          [other, 'lyon'].map((name) => [name, authorities.get(name)!.certificate]),
        ),
      },
      gateway,
      clock: realClock,
      log,
      zones: {
        names: () => others.get(zone)!,
        open: async (name) => {
          if (silent.has(name)) return failed(new SkeinError('unavailable', `${name} is silent`));
          const socket = connect({ port: servers.get(name)!.port, host: '127.0.0.1' });
          await once(socket, 'connect');
          return ok(socket);
        },
      },
    });
    servers.set(zone, server);
    if (zone === 'office') office = fixture;
  }

  before(async () => {
    // Both authorities have the same name: nothing may depend on that.
    for (const zone of ['paris', 'office']) authorities.set(zone, await createAuthority());
    authorities.set('lyon', await createAuthority('CN=test-authority', false));
    await raise('paris', 'office');
    await raise('office', 'paris');
    anna = await authorities.get('paris')!.issue('CN=anna, O=system:masters', 'client');
  });
  after(async () => {
    for (const server of servers.values()) await server.close(0);
  });

  interface Call {
    readonly port?: number;
    readonly zone?: string;
    readonly path?: string;
    readonly identity?: Issued;
  }

  /** What paris's address answers, to anna if nobody else is named; `zone` is the name in the hello and the authority that she trusts. */
  const ask = ({
    zone,
    path = '/api/v1/pods',
    port = servers.get('paris')!.port,
    identity = anna,
  }: Call): Promise<string> =>
    new Promise((resolve, reject) => {
      const asked = request({
        host: '127.0.0.1',
        port,
        path,
        agent: false,
        ca: authorities.get(zone ?? 'paris')!.certificate,
        key: identity.key,
        cert: identity.certificate,
        ...(zone !== undefined && { servername: serverNameOf(zone) }),
      });
      asked.on('error', reject);
      asked.on('response', (response) => {
        let body = '';
        response.on('data', (chunk: Buffer) => (body += chunk.toString()));
        response.on('end', () => resolve(body));
      });
      asked.end();
    });

  it('gives users of another zone the rights that somebody there has bound to their names', async () => {
    assert.match(await ask({}), /"kind":"PodList"/);
    assert.match(await ask({ zone: 'paris' }), /"kind":"PodList"/);
    assert.match(await ask({ zone: 'office' }), /"zone:paris:anna\\" cannot list/);
    await office.json('POST', '/apis/rbac.authorization.k8s.io/v1/clusterroles', {
      metadata: { name: 'reader' },
      rules: [{ apiGroups: [''], resources: ['pods'], verbs: ['list'] }],
    });
    await office.json('POST', '/apis/rbac.authorization.k8s.io/v1/clusterrolebindings', {
      metadata: { name: 'paris' },
      subjects: [{ kind: 'Group', name: 'zone:paris:system:masters' }],
      roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name: 'reader' },
    });
    assert.match(await ask({ zone: 'office' }), /"kind":"PodList"/);
  });

  it('authenticates no user by a CA that could be mistaken for its own', async () => {
    const eve = await authorities.get('lyon')!.issue('CN=eve, O=system:masters', 'client');
    assert.match(await ask({ identity: eve }), /"code":401/);
    assert.match(await ask({}), /"kind":"PodList"/);
  });

  it('proxies HTTP/2 as well', async () => {
    const session = connectHttp2(`https://127.0.0.1:${servers.get('paris')!.port}`, {
      ca: authorities.get('office')!.certificate,
      servername: serverNameOf('office'),
    });
    const stream = session.request({ ':path': '/healthz' });
    let body = '';
    for await (const chunk of stream) body += String(chunk);
    session.close();
    assert.equal(body, 'ok');
  });

  it('reads a hello that comes byte by byte', async () => {
    const relay = await listening((client) => {
      const server = connect({ port: servers.get('paris')!.port, host: '127.0.0.1' });
      for (const socket of [client, server]) socket.setNoDelay().on('error', () => undefined);
      server.pipe(client);
      const pass = async (): Promise<void> => {
        for await (const chunk of client as AsyncIterable<Buffer>) {
          for (const byte of chunk) {
            server.write(Uint8Array.of(byte));
            await turn();
          }
        }
        server.end();
      };
      pass().catch(() => server.destroy());
    });
    const port = portOf(relay);
    assert.equal(await ask({ port, zone: 'office', path: '/healthz' }), 'ok');
    assert.equal(await ask({ port, path: '/healthz' }), 'ok');
    relay.close();
  });

  it('serves its own certificate for an unknown name or garbage, and disconnects for an unreachable zone', async () => {
    const lyon = connectTls({
      port: servers.get('paris')!.port,
      host: '127.0.0.1',
      ca: authorities.get('paris')!.certificate,
      servername: serverNameOf('lyon'),
    });
    const [error] = (await once(lyon, 'error')) as [Error];
    assert.match(error.message, /Host: lyon\.zone\.skein\.internal\. is not in the cert/);
    const plain = connect({ port: servers.get('paris')!.port, host: '127.0.0.1' });
    plain.write('GET / HTTP/1.1\r\n\r\n');
    plain.resume();
    await once(plain, 'close');
    silent.add('office');
    await assert.rejects(ask({ zone: 'office' }), /alert internal error/);
    silent.clear();
    assert.equal(await ask({ zone: 'office', path: '/healthz' }), 'ok');
  });

  it('inspects no connection while there are no other zones', async () => {
    const before = others.get('paris')!;
    others.set('paris', []);
    assert.equal(await ask({ path: '/healthz' }), 'ok');
    await assert.rejects(ask({ zone: 'office' }));
    others.set('paris', before);
  });
});
