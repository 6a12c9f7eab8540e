// A peer that asks a web server behind a Service, and all that can go wrong on the way.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer, type Server } from 'node:https';
import { connect, type AddressInfo } from 'node:net';
import { Duplex } from 'node:stream';
import { createObjects } from '../../../../../actors/objects/store/object-store.ts';
import { createServiceClient } from '../../../../../actors/objects/routing/services/service-client.ts';
import type { ServiceRequest } from '../../../../../actors/objects/routing/services/service-client.ts';
import { createSeededRandom, createSystemClock, ok } from '../../../../../runtime/index.ts';
import type { Result } from '../../../../../runtime/index.ts';
import { createAuthority, type TestAuthority } from '../../../api/certificates.ts';
import { createMemoryStore } from '../../memory-store.ts';

describe('a request to a Service', () => {
  const objects = createObjects(createMemoryStore());
  let authority: TestAuthority;
  let server: Server;
  let isSilent = false;
  const place = { namespace: 'default', name: 'hook', port: 443 };

  before(async () => {
    authority = await createAuthority();
    const { key, certificate: cert } = await authority.issue('CN=a', 'server', [
      'hook.default.svc',
    ]);
    server = createServer({ key, cert }, (request, response) => {
      if (request.url === '/never') return;
      response.writeHead(request.url === '/moved' ? 302 : 200, { location: '/there' });
      request.pipe(response);
      if (request.url === '/long') response.write('x'.repeat(2_000));
    }).listen(0, '127.0.0.1');
    await once(server, 'listening');
    const service = { metadata: { namespace: 'default', name: 'hook', uid: 's' } };
    const slice = {
      metadata: {
        namespace: 'default',
        name: 'hook',
        uid: 'e',
        labels: { 'kubernetes.io/service-name': 'hook' },
      },
      addressType: 'IPv4',
      ports: [{ name: 'https', port: 8443 }],
      endpoints: [{ addresses: ['1.2.3.4'], nodeName: 'n', targetRef: { uid: 'p' } }],
    };
    const written = await objects.write([
      {
        type: 'create',
        kind: 'Service',
        object: { ...service, spec: { ports: [{ name: 'https', port: 443 }] } },
      },
      { type: 'create', kind: 'EndpointSlice', object: slice },
    ]);
    assert.ok(written.ok);
  });
  after(() => {
    server.closeAllConnections();
    server.close();
  });

  const ask = createServiceClient({
    view: objects.view,
    streams: {
      connect: async (target, port) => {
        assert.deepEqual([target, port], [{ node: 'n', uid: 'p' }, 8443]);
        if (isSilent) return ok(new Duplex({ read() {}, write: (_, __, done) => done() }));
        return ok(connect((server.address() as AddressInfo).port, '127.0.0.1'));
      },
    },
    clock: createSystemClock(),
    random: createSeededRandom(1),
  });
  const question = (more: Partial<ServiceRequest> = {}): ServiceRequest => ({
    service: place,
    tls: { servername: 'hook.default.svc', ca: authority.certificate },
    method: 'POST',
    path: '/',
    body: 'ü',
    timeoutMs: 10_000,
    responseLimitBytes: 1_000,
    ...more,
  });
  const refused = (answer: Result<unknown>): string => {
    assert.ok(!answer.ok);
    return `${answer.error.code}: ${answer.error.message}`;
  };

  it('is answered by a pod, whatever the response is', async () => {
    const answer = await ask(question());
    assert.ok(answer.ok);
    assert.deepEqual([answer.value.status, String(answer.value.body)], [200, 'ü']);
    const moved = await ask(question({ path: '/moved' }));
    assert.ok(moved.ok && moved.value.status === 302);
  });

  it('rejects a server whose certificate has another name, or is not trusted', async () => {
    const ca = authority.certificate;
    const other = await ask(question({ tls: { servername: 'other.default.svc', ca } }));
    assert.match(refused(other), /^unavailable: .*altnames/);
    const unknown = await ask(question({ tls: { servername: 'hook.default.svc' } }));
    assert.match(refused(unknown), /^unavailable: .*certificate/);
    const tls = { servername: 'hook.default.svc', rejectUnauthorized: false };
    assert.ok((await ask(question({ tls }))).ok);
  });

  it('fails with the reason: no such port, a timeout, too long a response', async () => {
    const noPort = await ask(question({ service: { ...place, port: 80 } }));
    assert.match(refused(noPort), /service\/hook in "default" is not listening on port 80/);
    assert.match(refused(await ask(question({ path: '/long' }))), /^too-large: .*1000 bytes/);
    const slow = { timeoutMs: 50 };
    assert.match(refused(await ask(question({ path: '/never', ...slow }))), /^timeout: /);
    isSilent = true;
    assert.match(refused(await ask(question(slow))), /^timeout: /);
    isSilent = false;
  });
});
