// What receivers of each type get, and what is withheld from which.

import assert from 'node:assert/strict';
import type { Secret } from 'kubernetes-types/core/v1.d.ts';
import type { AlertReceiverSpec } from '../../../../../actors/kinds/skein/alert-receiver-fields.ts';
import type { ObjectView } from '../../../../../actors/objects/objects.ts';
import { testNotification } from '../../../../../actors/zone/health/notification.ts';
import { receiverOf } from '../../../../../actors/zone/health/receivers/receiver.ts';
import { createNotificationSender } from '../../../../../actors/zone/health/receivers/send-notification.ts';
import type { Result } from '../../../../../runtime/index.ts';
import { createAuthority, type TestAuthority } from '../../../api/certificates.ts';
import { createOwnTime } from '../../../../own-time.ts';
import { mailEar, webEar, type Ear } from './small-servers.ts';
import { asStored } from '../../../../stored-objects.ts';

const place = { cluster: 'office', dashboard: 'https://one.test:6443/ui/' };
const notice = testNotification(place, 'anna', Date.UTC(2026, 0, 1));
const { signal } = new AbortController();
const tell = createNotificationSender(createOwnTime());

/** Tells a receiver whose Secret has these texts. */
async function tellAs(
  spec: AlertReceiverSpec,
  texts?: Readonly<Record<string, string>>,
  isBeat = false,
): Promise<Result<void>> {
  const encoded = Object.entries(texts ?? {}).map(([key, text]) => [
    key,
    Buffer.from(text).toString('base64'),
  ]);
  const secret: Secret = { data: Object.fromEntries(encoded) };
  const view = { get: () => secret } as unknown as Pick<ObjectView, 'get'>;
  const named = { ...spec, ...(texts !== undefined && { secret: 'kube-system/it' }) };
  const receiver = receiverOf(asStored({ metadata: { name: 'phone' }, spec: named }), view);
  return receiver.ok ? tell(receiver.value, isBeat ? undefined : notice, signal) : receiver;
}

const whyNot = (told: Result<void>): string => (told.ok ? 'it was told' : told.error.message);

describe('a receiver', () => {
  let authority: TestAuthority;
  const ears: Ear<unknown>[] = [];
  const open = async <T>(ear: Promise<Ear<T>>): Promise<Ear<T>> => {
    ears.push(await ear);
    return ear;
  };
  before(async () => (authority = await createAuthority()));
  afterEach(() => ears.splice(0).forEach(({ close }) => close()));

  it('of a webhook gets what an Alertmanager sends', async () => {
    const { address, received } = await open(webEar([{ status: 200 }]));
    assert.ok((await tellAs({ type: 'webhook', url: `http://${address}/hook` })).ok);
    const body = JSON.parse(received[0]!.body) as Record<string, unknown>;
    assert.deepEqual(
      [body['version'], body['status'], body['receiver'], body['externalURL']],
      ['4', 'firing', 'phone', place.dashboard],
    );
    assert.deepEqual(body['groupLabels'], { alertname: 'test', cluster: 'office' });
    const [alert] = body['alerts'] as { labels: object; annotations: object; startsAt: string }[];
    assert.equal(alert!.startsAt, '2026-01-01T00:00:00.000Z');
    assert.deepEqual(alert!.labels, {
      alertname: 'test',
      severity: 'warning',
      kind: 'AlertReceiver',
      name: 'test',
      cluster: 'office',
    });
  });

  it('of ntfy, Slack or an Alertmanager gets its own form', async () => {
    const { address, received } = await open(webEar([{ status: 200 }]));
    for (const type of ['ntfy', 'slack', 'alertmanager'] as const) {
      assert.ok(
        (await tellAs({ type, url: `http://${address}/at/topic${type === 'ntfy' ? '/' : ''}` })).ok,
      );
    }
    const [ntfy, slack, alertmanager] = received.map(({ path, body }) => ({
      path,
      body: JSON.parse(body) as Record<string, unknown> & readonly Record<string, unknown>[],
    }));
    const title = '[office] Test notification: this receiver gets alerts';
    assert.deepEqual(
      [ntfy!.path, ntfy!.body['topic'], ntfy!.body['title']],
      ['/at/', 'topic', title],
    );
    assert.deepEqual([slack!.path, slack!.body['text']], ['/at/topic', title]);
    assert.equal(alertmanager!.path, '/at/topic/api/v2/alerts');
    assert.equal(alertmanager!.body[0]!['endsAt'], '2026-01-01T05:00:00.000Z');
  });

  it('that is rate-limited says when to retry', async () => {
    const { address } = await open(webEar([{ status: 429, headers: { 'retry-after': '120' } }]));
    const sent = await tellAs({ type: 'slack', url: `http://${address}/` });
    assert.equal(!sent.ok && sent.error.details['retryAfterMs'], 120_000);
  });

  it('gets its token only over https, with a certificate that its CA has signed', async () => {
    const identity = await authority.issue('CN=ear', 'server', ['127.0.0.1']);
    const { address, received } = await open(webEar([{ status: 200 }], identity));
    const url = `https://${address}/`;
    const known = { token: 'secret', 'ca.crt': authority.certificate };
    assert.match(
      whyNot(await tellAs({ type: 'webhook', url }, { token: 'secret' })),
      /certificate/,
    );
    assert.match(
      whyNot(await tellAs({ type: 'webhook', url: `http://${address}/` }, known)),
      /only sent over https/,
    );
    assert.equal(received.length, 0);
    assert.ok((await tellAs({ type: 'webhook', url }, known)).ok);
    assert.equal(received[0]!.headers.authorization, 'Bearer secret');
  });

  it('that redirects is not followed, and its refusal is quoted', async () => {
    const other = await open(webEar([{ status: 200 }]));
    const location = `http://${other.address}/`;
    const { address } = await open(
      webEar([{ status: 307, headers: { location } }, { status: 403 }]),
    );
    const url = `http://${address}/`;
    assert.match(whyNot(await tellAs({ type: 'webhook', url })), /redirect 307.*final URL/);
    assert.match(whyNot(await tellAs({ type: 'webhook', url })), /responded with 403: a reason/);
    assert.equal(other.received.length, 0);
  });

  it('of heartbeats gets a plain request', async () => {
    const { address, received } = await open(webEar([{ status: 200 }]));
    const told = await tellAs({ type: 'heartbeat' }, { url: `http://${address}/ping/1` }, true);
    assert.ok(told.ok, whyNot(told));
    assert.deepEqual(
      [received[0]!.method, received[0]!.path, received[0]!.body],
      ['GET', '/ping/1', ''],
    );
  });

  it('of e-mail gets a message, and a password only over TLS', async () => {
    const identity = await authority.issue('CN=mail', 'server', ['127.0.0.1']);
    const [plain, secure] = [await open(mailEar()), await open(mailEar(identity))];
    const spec: AlertReceiverSpec = {
      type: 'email',
      to: ['anna@example.org'],
      from: 'skein@example.org',
    };
    const who = { username: 'robot', password: 'secret', 'ca.crt': authority.certificate };
    const refused = await tellAs({ ...spec, url: `smtp://${plain.address}` }, who);
    assert.equal(refused.ok, false);
    assert.ok(!plain.received.some((line) => line.startsWith('AUTH')), plain.received.join('\n'));
    assert.ok((await tellAs({ ...spec, url: `smtp://${plain.address}` })).ok);
    const told = await tellAs({ ...spec, url: `smtps://${secure.address}` }, who);
    assert.ok(told.ok, whyNot(told));
    const login = Buffer.from('\0robot\0secret').toString('base64');
    assert.ok(secure.received.includes(`AUTH PLAIN ${login}`), secure.received.join('\n'));
    assert.ok(secure.received.some((line) => line.startsWith('RCPT TO:<anna@example.org>')));
    assert.ok(
      secure.received.includes('Subject: [office] Test notification: this receiver gets alerts'),
    );
  });
});
