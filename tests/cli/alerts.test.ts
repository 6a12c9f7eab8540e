// `skein alerts` and related commands, against the real resources and a receiver that the test provides.

import assert from 'node:assert/strict';
import { uidOfNamespace } from '../../actors/objects/namespace-uid.ts';
import { createObjects } from '../../actors/objects/store/object-store.ts';
import { alertResources } from '../../actors/resources/health/alert-resources.ts';
import { firingKey, idOf, type Alert } from '../../actors/zone/health/alert.ts';
import type { AlertNotification } from '../../actors/zone/health/notification.ts';
import type { Receiver } from '../../actors/zone/health/receivers/receiver.ts';
import { createSystemClock, failed, ok, SkeinError } from '../../runtime/index.ts';
import { createMemoryStore } from '../actors/objects/memory-store.ts';
import { startApiServer, type ApiServer } from './api-server.ts';

const HOUR_MS = 3_600_000;

/** For days: mocha may read this file long before its tests run. */
const lost: Alert = {
  rule: 'machine-lost',
  severity: 'warning',
  kind: 'Node',
  namespace: '',
  name: 'p3',
  machines: ['p3'],
  title: 'Machine p3 is lost',
  why: 'nobody hears it',
  remedy: 'Start it',
  sinceMs: Date.now() - 72 * HOUR_MS,
  firedAtMs: Date.now() - 71 * HOUR_MS,
};

describe('alerts from the command line', () => {
  let api: ApiServer;
  const store = createMemoryStore();
  const told: { readonly receiver: Receiver; readonly notice: AlertNotification | undefined }[] =
    [];
  const put = (key: string, value: string): void =>
    void store.apply({ compare: [], success: [{ type: 'put', key, value }] });

  before(async () => {
    const parts = {
      store,
      mesh: { self: 'one', member: () => undefined },
      objects: createObjects(store),
      clock: createSystemClock(),
      notify: async (receiver: Receiver, notice: AlertNotification | undefined) => {
        told.push({ receiver, notice });
        return receiver.url.hostname === 'away.test'
          ? failed(new SkeinError('unavailable', 'nobody there'))
          : ok(undefined);
      },
      source: () => ({ cluster: 'office', dashboard: '' }),
    };
    api = await startApiServer({ extras: alertResources(parts, async () => []), store });
    for (const name of ['kube-system', 'shop']) await api.skein(['create', 'namespace', name]);
  });
  after(() => api.close());

  const skein = async (...line: string[]): Promise<string> => {
    const { out, err } = await api.skein(['alerts', ...line]);
    return out + err;
  };

  it('get a receiver whose credentials are stored only in a Secret, and which is tested at once', async () => {
    const made = await skein('to', 'https://anna:word@ntfy.test/office');
    assert.match(made, /alertreceiver.skein.dev\/ntfy created\nSent a test notification to ntfy/);
    const { receiver, notice } = told[0]!;
    assert.deepEqual(
      [receiver.type, receiver.url.href, receiver.username, receiver.password],
      ['ntfy', 'https://ntfy.test/office', 'anna', 'word'],
    );
    assert.match(notice!.title, /^\[office\] Test notification/);
    const { out } = await api.skein(['get', 'alertreceivers', '-o', 'yaml']);
    assert.ok(out.includes('ntfy.test') && !out.includes('word'), out);
    assert.match(
      await skein('to', 'https://ntfy.test/other'),
      /The receiver ntfy or its Secret already exists/,
    );
    assert.match(
      await skein('to', 'https://away.test/'),
      /failed to notify webhook: nobody there\nThe receiver stays.*skein delete alertreceiver webhook/,
    );
    assert.match(await skein('test', 'nobody'), /there is no AlertReceiver "nobody"/);
  });

  it("go to Discord in Slack's format, with the URL as a secret, and not to Telegram", async () => {
    await skein('to', 'https://discord.com/api/webhooks/1/hidden?thread_id=2');
    const { type, url } = told.at(-1)!.receiver;
    assert.deepEqual(
      [type, url.pathname + url.search],
      ['slack', '/api/webhooks/1/hidden/slack?thread_id=2'],
    );
    const telegram = await skein('to', 'https://api.telegram.org/bot1:hidden/sendMessage');
    assert.match(telegram, /Telegram accepts none/);
    const { out } = await api.skein(['get', 'alertreceivers', '-o', 'yaml']);
    assert.doesNotMatch(out, /hidden/);
    assert.equal((await api.skein(['delete', 'alertreceiver', 'slack'])).code, 0);
  });

  it('are listed with their age, cause, remedy and notified receivers', async () => {
    assert.match(await skein(), /^No alerts\./);
    put(firingKey(idOf(lost)), JSON.stringify(lost));
    const shown = await skein();
    assert.match(shown, /warning +3d\w* +machine-lost +Machine p3 is lost +nobody yet/);
    assert.match(shown, /Machine p3 is lost\n {2}nobody hears it\n {2}-> Start it/);
    assert.match(await skein('-n', 'shop'), /^No alerts\./);
    store.setStatus({ staleMs: 3 * HOUR_MS });
    assert.match(
      await skein(),
      /critical +3h\w* +no-quorum +Nothing can be changed: one has lost quorum/,
    );
    store.setStatus({ staleMs: 0 });
  });

  it('of a namespace are not shown in a later one of that name', async () => {
    await api.skein(['create', 'namespace', 'bank']);
    const failed = { ...lost, kind: 'Job', namespace: 'bank', title: 'Job bank/move failed' };
    const shownWith = (namespaceUid: string): Promise<string> => {
      put(firingKey(idOf(failed)), JSON.stringify({ ...failed, namespaceUid }));
      return skein('-n', 'bank');
    };
    const uid = uidOfNamespace(api.fixture.options.objects.view, 'bank');
    assert.match(await shownWith(uid), /Job bank\/move failed/);
    assert.match(await shownWith('of-an-earlier-one'), /^No alerts\./);
  });

  it('are silenced for a while, with a reason, until the silence is removed', async () => {
    const set = await skein('silence', 'machine-lost', 'p3', '--for', '2h', '--why', 'new disk');
    const [, id = ''] = /^silence (\w+) is active until/.exec(set) ?? [];
    assert.match(await skein(), /nobody \(.*: new disk\)/);
    assert.match(await skein('silence'), new RegExp(`${id} +machine-lost +p3`));
    assert.match(await skein('silence', 'all', '--for', '2h'), /--why TEXT/);
    const wrong = await skein('silence', 'all', '-l', 'a b', '--for', '2h', '--why', 'x');
    assert.match(wrong, /spec\.selector: must be a selector/);
    assert.match(await skein('unsilence', id), /ended/);
    assert.match(await skein(), /nobody yet/);
  });
});
