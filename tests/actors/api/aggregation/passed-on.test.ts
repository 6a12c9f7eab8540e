// Requests proxied to an extension API server: which identity it sees, and what clients get while it is down.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import type { IncomingMessage } from 'node:http';
import { createServer, type Server } from 'node:https';
import { connect, type AddressInfo } from 'node:net';
import { connect as connectTls, type TLSSocket } from 'node:tls';
import type { JsonObject } from '../../../../actors/api/request/json-object.ts';
import { ok } from '../../../../runtime/index.ts';
import { createAuthority, type TestAuthority } from '../certificates.ts';
import { createHttpsFixture, type HttpsFixture } from '../http/https-fixture.ts';

const SERVICES = '/apis/apiregistration.k8s.io/v1/apiservices';
const BIRDS = '/apis/birds.example.com/v1';
const base64 = (text: string): string => Buffer.from(text).toString('base64');

describe('an extension API server', () => {
  let https: HttpsFixture;
  let authority: TestAuthority;
  let proxies: TestAuthority;
  let backend: Server;
  let asked: IncomingMessage[];
  let users: unknown[];

  const post = async (path: string, body: JsonObject): Promise<void> => {
    const made = await https.fixture.json('POST', path, body);
    assert.notEqual(made['kind'], 'Status', JSON.stringify(made));
  };
  const call = (method: string, path: string, headers: Record<string, string> = {}) =>
    https.call({ method, path, headers, identity: https.admin });

  beforeEach(async () => {
    https = await createHttpsFixture();
    [authority, proxies] = await Promise.all([createAuthority(), createAuthority()]);
    const serving = await authority.issue('CN=birds', 'server', ['birds.default.svc']);
    const client = await proxies.issue('CN=front-proxy-client', 'client');
    asked = [];
    users = [];
    backend = createServer(
      {
        key: serving.key,
        cert: serving.certificate,
        ca: proxies.certificate,
        requestCert: true,
        rejectUnauthorized: true,
      },
      (message, response) => {
        asked.push(message);
        users.push((message.socket as TLSSocket).getPeerCertificate().subject.CN);
        if (message.url?.includes('watch=1') !== true) {
          response.end(`${message.method} ${message.url}`);
          return;
        }
        response.write('{"type":"ADDED"}\n');
      },
    );
    backend.on('upgrade', (message: IncomingMessage, socket: TLSSocket) => {
      asked.push(message);
      socket.write(
        'HTTP/1.1 101 Switching Protocols\r\nconnection: upgrade\r\nupgrade: song\r\n\r\n',
      );
      socket.pipe(socket);
    });
    backend.listen(0, '127.0.0.1');
    await once(backend, 'listening');
    const { port } = backend.address() as AddressInfo;
    https.streams.dial = () => ok(connect(port, '127.0.0.1'));
    const DEFAULT = '/api/v1/namespaces/default';
    await post('/api/v1/namespaces', { metadata: { name: 'kube-system' } });
    await post('/api/v1/namespaces/kube-system/secrets', {
      metadata: { name: 'front-proxy-client' },
      data: { 'tls.crt': base64(client.certificate), 'tls.key': base64(client.key) },
    });
    await post(`${DEFAULT}/services`, {
      metadata: { name: 'birds' },
      spec: { ports: [{ port: 443 }], selector: { app: 'birds' } },
    });
    await post(SERVICES, {
      metadata: { name: 'v1.birds.example.com' },
      spec: {
        group: 'birds.example.com',
        version: 'v1',
        groupPriorityMinimum: 100,
        versionPriority: 10,
        service: { namespace: 'default', name: 'birds' },
        caBundle: base64(authority.certificate),
      },
    });
    const conditions = [{ type: 'Available', status: 'True', reason: 'Passed' }];
    const merge = { 'content-type': 'application/merge-patch+json' };
    const name = `${SERVICES}/v1.birds.example.com/status`;
    await https.fixture.json('PATCH', name, { status: { conditions } }, merge);
  });

  const start = () =>
    post('/apis/discovery.k8s.io/v1/namespaces/default/endpointslices', {
      metadata: { name: 'birds', labels: { 'kubernetes.io/service-name': 'birds' } },
      addressType: 'IPv4',
      ports: [{ port: 8443 }],
      endpoints: [
        { addresses: ['10.0.0.1'], nodeName: 'n1', targetRef: { kind: 'Pod', uid: 'p' } },
      ],
    });

  afterEach(async () => {
    await https.server.close(0);
    backend.closeAllConnections();
    backend.close();
    assert.deepEqual(https.fixture.log.errors, []);
  });

  it("gets the user's identity only from this API, with a certificate that this API does not accept", async () => {
    await start();
    const answer = await call('PUT', `${BIRDS}/namespaces/a/geese/b/wings/left?dryRun=All`, {
      authorization: 'Bearer nothing',
      'x-remote-user': 'mallory',
      'x-remote-group': 'system:masters',
      'x-remote-extra-scopes': 'all',
    });
    assert.equal(answer.status, 200, answer.body);
    assert.equal(answer.body, `PUT ${BIRDS}/namespaces/a/geese/b/wings/left?dryRun=All`);
    const { headersDistinct } = asked[0]!;
    assert.deepEqual(headersDistinct['x-remote-user'], ['admin']);
    assert.deepEqual(headersDistinct['x-remote-group'], ['system:masters', 'system:authenticated']);
    assert.equal(headersDistinct['x-remote-extra-scopes'], undefined);
    assert.equal(headersDistinct['authorization'], undefined);
    assert.deepEqual(users, ['front-proxy-client']);
  });

  it('answers its own discovery, watches and upgrades', async () => {
    await start();
    assert.equal((await call('GET', BIRDS)).body, `GET ${BIRDS}`);
    const watch = await https.open({ path: `${BIRDS}/geese?watch=1`, identity: https.admin });
    const [event] = (await once(watch, 'data')) as [Buffer];
    assert.equal(String(event), '{"type":"ADDED"}\n');
    watch.destroy();
    const song = connectTls({
      host: '127.0.0.1',
      port: https.server.port,
      ca: https.authority.certificate,
      key: https.admin.key,
      cert: https.admin.certificate,
    });
    song.write(
      `GET ${BIRDS}/geese/a/song HTTP/1.1\r\nhost: a\r\nconnection: upgrade\r\nupgrade: song\r\n\r\n`,
    );
    assert.match(String((await once(song, 'data'))[0]), /^HTTP\/1.1 101 /);
    song.write('honk');
    assert.equal(String((await once(song, 'data'))[0]), 'honk');
    assert.deepEqual(asked.at(-1)!.headersDistinct['x-remote-user'], ['admin']);
    song.destroy();
  });

  it('gets consecutive requests on the same connection, and a new connection when that closed', async () => {
    await start();
    let connections = 0;
    backend.on('secureConnection', () => connections++);
    for (let i = 0; i < 3; i++) assert.equal((await call('GET', `${BIRDS}/geese`)).status, 200);
    assert.equal(connections, 1);
    const ended = once(asked.at(-1)!.socket, 'close');
    backend.closeAllConnections();
    await ended;
    assert.equal((await call('GET', `${BIRDS}/geese`)).status, 200);
    assert.equal(connections, 2);
  });

  it('is distinguished from an impostor', async () => {
    await start();
    const service = await https.fixture.json('GET', `${SERVICES}/v1.birds.example.com`);
    const other = { ...(service['spec'] as object), caBundle: base64(proxies.certificate) };
    await https.fixture.json('PUT', `${SERVICES}/v1.birds.example.com`, {
      ...service,
      spec: other,
    });
    const answer = await call('GET', `${BIRDS}/geese`);
    assert.equal(answer.status, 503);
    assert.match(answer.body, /error trying to reach service: .*certificate/);
    assert.deepEqual(asked, []);
  });

  it('gets nothing before it has its condition, for which clients look next', async () => {
    await start();
    const name = `${SERVICES}/v1.birds.example.com/status`;
    const merge = { 'content-type': 'application/merge-patch+json' };
    await https.fixture.json('PATCH', name, { status: { conditions: [] } }, merge);
    const answer = await call('GET', `${BIRDS}/geese`);
    assert.equal(answer.status, 503);
    assert.deepEqual(asked, []);
  });

  it('gives clients an error message while it is down', async () => {
    const answer = await call('GET', `${BIRDS}/geese`);
    assert.equal(answer.status, 503);
    assert.match(
      answer.body,
      /the API server of v1.birds.example.com is not available: cannot find endpointslices for service\/birds/,
    );
  });

  it('is listed beside the built-in groups in all discovery documents', async () => {
    const { json } = https.fixture;
    const groups = await json('GET', '/apis');
    const names = (groups['groups'] as { name: string }[]).map(({ name }) => name);
    assert.ok(names.includes('birds.example.com') && names.includes('apps'));
    const accept = 'application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList';
    const whole = await json('GET', '/apis', undefined, { accept });
    const items = whole['items'] as { metadata: JsonObject; versions: JsonObject[] }[];
    const birds = items.find(({ metadata }) => metadata['name'] === 'birds.example.com');
    // The server has not been queried here, so its resources are unknown.
    assert.deepEqual(birds?.versions, [{ version: 'v1', resources: [], freshness: 'Stale' }]);
    const listed = (await json('GET', SERVICES))['items'] as { metadata: { name: string } }[];
    const services = listed.map(({ metadata }) => metadata.name);
    assert.ok(services.includes('v1.birds.example.com') && services.includes('v1.apps'));
    const apps = await json('GET', `${SERVICES}/v1.apps`);
    assert.equal((apps['spec'] as JsonObject)['groupPriorityMinimum'], 17_800);
    const same = { ...apps, metadata: { name: 'v1.apps' } };
    assert.equal((await json('POST', SERVICES, same))['reason'], 'AlreadyExists');
    assert.equal((await json('DELETE', `${SERVICES}/v1.apps`))['code'], 405);
  });

  it('gets only what the user may do here', async () => {
    await start();
    const nobody = await https.authority.issue('CN=nobody', 'client');
    const answer = await https.call({ path: `${BIRDS}/geese`, identity: nobody });
    assert.equal(answer.status, 403);
    assert.deepEqual(asked, []);
  });
});
