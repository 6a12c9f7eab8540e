// Webhooks as real servers: by URL and by Service, with TLS, and all that can go wrong on the way.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer, type Server } from 'node:https';
import { connect, type AddressInfo } from 'node:net';
import type { WebhookRequest } from '../../../actors/objects/conversion/conversion.ts';
import { createWebhookClient } from '../../../actors/admission/webhooks/webhook-client.ts';
import { createUrlClient } from '../../../actors/admission/webhooks/url-client.ts';
import type {
  CertificateValidity,
  CertificateObserver,
} from '../../../actors/objects/routing/services/certificate-validity.ts';
import { createServiceClient } from '../../../actors/objects/routing/services/service-client.ts';
import { createObjects } from '../../../actors/objects/store/object-store.ts';
import { createSeededRandom, createSystemClock, ok, type Result } from '../../../runtime/index.ts';
import { HANG_MS } from '../../timeouts.ts';
import { createAuthority, type TestAuthority } from '../api/certificates.ts';
import { createMemoryStore } from '../objects/memory-store.ts';

const HOSTS = ['hook.default.svc', '127.0.0.1'];

describe('a webhook server', () => {
  const objects = createObjects(createMemoryStore());
  const clock = createSystemClock();
  let authority: TestAuthority;
  let server: Server;
  let caBundle = '';
  /** The server's own certificate. */
  let own = '';
  /** What was seen of certificates. */
  const seen: (readonly [string, CertificateValidity | undefined])[] = [];
  const sawCertificate: CertificateObserver = (...told) => void seen.push(told);
  /** Answers that are held back. */
  let held: (() => void)[] = [];
  let asked = 0;

  const port = (): number => (server.address() as AddressInfo).port;

  before(async () => {
    authority = await createAuthority();
    caBundle = Buffer.from(authority.certificate).toString('base64');
    const { key, certificate: cert } = await authority.issue('CN=a', 'server', HOSTS);
    own = cert;
    server = createServer({ key, cert }, (request, response) => {
      const path = new URL(request.url!, 'https://a').pathname;
      if (path === '/never') return;
      if (path === '/held') {
        asked++;
        held.push(() => response.end('late'));
        server.emit('held');
        return;
      }
      response.writeHead(path === '/moved' ? 302 : 200, { location: '/there' });
      response.write(`${request.method} ${request.url} `);
      if (path === '/long') response.write('x'.repeat(4 * 1024 * 1024));
      request.pipe(response);
    }).listen(0, '127.0.0.1');
    await once(server, 'listening');
    const labels = { 'kubernetes.io/service-name': 'hook' };
    const written = await objects.write([
      {
        type: 'create',
        kind: 'Service',
        object: {
          metadata: { namespace: 'default', name: 'hook', uid: 's' },
          spec: { ports: [{ port: 443 }] },
        },
      },
      {
        type: 'create',
        kind: 'EndpointSlice',
        object: {
          metadata: { namespace: 'default', name: 'hook', uid: 'e', labels },
          addressType: 'IPv4',
          ports: [{ port: 8443 }],
          endpoints: [{ addresses: ['1.2.3.4'], nodeName: 'n', targetRef: { uid: 'p' } }],
        },
      },
    ]);
    assert.ok(written.ok);
  });
  after(() => {
    server.closeAllConnections();
    server.close();
  });

  const ask = createWebhookClient(
    createServiceClient({
      view: objects.view,
      streams: { connect: () => Promise.resolve(ok(connect(port(), '127.0.0.1'))) },
      clock,
      random: createSeededRandom(1),
      sawCertificate,
    }),
    createUrlClient(clock, sawCertificate),
  );
  const byUrl = (path: string, more: Partial<WebhookRequest> = {}): WebhookRequest => ({
    id: 'a',
    client: { url: `https://127.0.0.1:${port()}${path}`, caBundle },
    body: 'ü',
    timeoutMs: HANG_MS,
    ...more,
  });
  const refused = (answer: Result<unknown>): string => {
    assert.ok(!answer.ok);
    return `${answer.error.code}: ${answer.error.message}`;
  };

  it('is called by its URL, or by its Service over the mesh', async () => {
    const url = await ask(byUrl('/a'));
    assert.ok(url.ok);
    assert.equal(String(url.value.body), `POST /a?timeout=${HANG_MS / 1_000}s ü`);
    const service = { namespace: 'default', name: 'hook', path: '/b' };
    const meshed = await ask(byUrl('', { client: { service, caBundle }, timeoutMs: 99_500 }));
    assert.ok(meshed.ok);
    assert.equal(String(meshed.value.body), 'POST /b?timeout=100s ü');
  });

  it('is trusted if the bundle holds its own certificate, but not another from the same CA', async () => {
    const sibling = await authority.issue('CN=a', 'server', HOSTS);
    const service = { namespace: 'default', name: 'hook' };
    for (const place of [{ url: byUrl('/').client.url! }, { service }]) {
      const trusting = (certificate: string) =>
        ask(byUrl('', { client: { ...place, caBundle: btoa(certificate) } }));
      assert.ok((await trusting(own)).ok);
      assert.match(refused(await trusting(sibling.certificate)), /^unavailable: .*certificate/);
    }
  });

  it('fails with the reason: untrusted, timed out, response too long, not listening', async () => {
    const { url } = byUrl('/').client;
    assert.match(
      refused(await ask(byUrl('', { client: { url: url! } }))),
      /^unavailable: .*certificate/,
    );
    assert.match(refused(await ask(byUrl('/never', { timeoutMs: 50 }))), /^timeout: /);
    assert.match(refused(await ask(byUrl('/long'))), /^too-large: .*3 MiB/);
    const moved = await ask(byUrl('/moved'));
    assert.ok(moved.ok && moved.value.status === 302);
    const service = { namespace: 'default', name: 'gone' };
    assert.match(refused(await ask(byUrl('', { client: { service } }))), /is not present/);
  });

  it('gets 64 concurrent calls, and the others are queued', async () => {
    const all = Promise.all(Array.from({ length: 70 }, () => ask(byUrl('/held', { id: 'b' }))));
    while (held.length < 64) await once(server, 'held');
    assert.ok((await ask(byUrl('/a'))).ok, 'others do not wait for it');
    assert.equal(asked, 64);
    while (asked < 70 || held.length > 0) {
      const ready = held;
      held = [];
      for (const answer of ready) answer();
      if (asked < 70) await once(server, 'held');
    }
    assert.ok((await all).every((answer) => answer.ok));
  });

  it('shows when its certificate expires, and that it has expired', async () => {
    const untilMs = Math.floor(clock.wallMs() / 1_000) * 1_000;
    const secureContext = async (notAfter: number) => {
      const issued = await authority.issue('CN=a', 'server', HOSTS, new Date(notAfter));
      server.setSecureContext({ key: issued.key, cert: issued.certificate });
    };
    const ca = Buffer.from(authority.certificate).toString('base64');
    const service = { namespace: 'default', name: 'hook' };
    const { url } = byUrl('/').client;
    const askBoth = async (): Promise<readonly boolean[]> => [
      (await ask(byUrl('', { client: { url: url!, caBundle: ca } }))).ok,
      (await ask(byUrl('', { client: { service, caBundle: ca } }))).ok,
    ];
    const servers = [`127.0.0.1:${port()}`, 'hook.default.svc:443'];
    seen.length = 0;
    await secureContext(untilMs + 60_000);
    assert.deepEqual(await askBoth(), [true, true]);
    assert.deepEqual(
      seen.map(([name, life]) => [name, life?.untilMs]),
      servers.map((name) => [name, untilMs + 60_000]),
    );
    seen.length = 0;
    await secureContext(untilMs - 60_000);
    assert.deepEqual(await askBoth(), [false, false]);
    assert.deepEqual(
      seen,
      servers.map((name) => [name, undefined]),
    );
  });
});
