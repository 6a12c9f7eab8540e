// What an editor can do with the alerts of a namespace, and what not: commands against the API, with a mock sender.

import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createObjects, inNameOf } from '../../../../actors/objects/store/object-store.ts';
import { alertResources } from '../../../../actors/resources/health/alert-resources.ts';
import { alertRecords, idOf, type Alert } from '../../../../actors/zone/health/alert.ts';
import {
  snapshotFor,
  pendingNotifications,
  type AlertSnapshot,
} from '../../../../actors/zone/health/pending-notifications.ts';
import { receiverRecords } from '../../../../actors/zone/health/receivers/namespace-receivers.ts';
import type { Receiver } from '../../../../actors/zone/health/receivers/receiver.ts';
import { silenceRecords, isForAllReceivers } from '../../../../actors/zone/health/silences.ts';
import { kubeconfigText } from '../../../../cli/client/kubeconfig/kubeconfig-text.ts';
import type { Operation } from '../../../../consensus/index.ts';
import { createSystemClock, ok } from '../../../../runtime/index.ts';
import { runAs, startApiServer, type ApiServer } from '../../../cli/api-server.ts';
import { as } from '../../api/api-fixture.ts';
import { createMemoryStore } from '../../objects/memory-store.ts';
import { MemorySource } from '../../promql/memory-source.ts';
import { writeDefaultRoles } from '../../zone/replication/default-roles-fixture.ts';

const SHOP = '/apis/skein.dev/v1/namespaces/shop';
const RULES = `groups:
  - name: web
    rules:
      - { alert: Slow, expr: latency > 1, for: 5m }
      - { record: 'job:up:sum', expr: sum(up) }
`;

const crashIn = (namespace: string): Alert => ({
  rule: 'crashing',
  severity: 'warning',
  kind: 'Deployment',
  namespace,
  name: 'web',
  title: `${namespace}/web crashes`,
  sinceMs: 0,
  firedAtMs: 0,
});

describe('the editor of a namespace', () => {
  let api: ApiServer;
  const store = createMemoryStore();
  const notified: Receiver[] = [];
  const apply = (operation: Operation): void =>
    void store.apply({ compare: [], success: [operation] });
  const admin = async (line: string): Promise<string> => {
    const { out, err } = await api.skein(line.split(' '));
    return out + err;
  };
  const bob = async (line: string, input = ''): Promise<string> => {
    const environment = { SKEIN_KUBECONFIG: join(api.directory, 'bob') };
    const { out, err } = await runAs({ environment, input }, line.split(' '));
    return out + err;
  };
  const addReceiver = async (spec: object, user = 'bob'): Promise<unknown> => {
    const body = {
      metadata: { name: 'extra' },
      spec: { type: 'webhook', url: 'https://a.test', ...spec },
    };
    return (await api.fixture.ask('POST', `${SHOP}/namespacereceivers`, body, as(user))).status;
  };

  before(async () => {
    const objects = createObjects(store);
    const clock = createSystemClock();
    const extras = alertResources(
      {
        // The fixture's store passes writes through the leader's guard.
        store: { ...store, transact: (...given) => api.fixture.options.store.transact(...given) },
        mesh: { self: 'one', member: () => undefined },
        objects,
        clock,
        notify: async (receiver) => ok(void notified.push(receiver)),
        source: () => ({ cluster: 'office', dashboard: '' }),
      },
      async () => [],
    );
    api = await startApiServer({ store, extras, series: new MemorySource([]) });
    await writeDefaultRoles(objects, clock.wallMs());
    for (const name of ['shop', 'bank']) {
      await admin(`create namespace ${name}`);
      apply(alertRecords.at(idOf(crashIn(name))).put(crashIn(name)));
    }
    await admin('create rolebinding bob --clusterrole=edit --user=bob -n shop');
    const { server, authority } = api;
    const peer = {
      name: 'p',
      server,
      authority,
      token: 'bob',
      namespace: 'shop',
      skipVerification: false,
    };
    writeFileSync(join(api.directory, 'bob'), kubeconfigText(peer, [peer]));
  });
  after(() => api.close());

  it('loads a rule file or a PrometheusRule, and learns what is ignored or wrong', async () => {
    const loaded = await bob('alerts rules -f - --name web', RULES);
    assert.match(loaded, /configmap\/alert-rules-web created: 1 alerting rule in shop/);
    assert.match(loaded, /job:up:sum is ignored: recording rules/);
    const object = `apiVersion: monitoring.coreos.com/v1\nkind: PrometheusRule\nmetadata: { name: db }\nspec: { groups: [{ name: db, rules: [{ alert: Full, expr: disk > 9 }] }] }`;
    assert.match(await bob('alerts rules -f -', object), /alert-rules-db created/);
    assert.match(
      await bob('alerts rules -f -', RULES.replace('5m', '5')),
      /nothing was changed:\s+group web: rule Slow: for is 5/,
    );
    assert.match(
      await bob('alerts rules -n shop'),
      /Full +unknown[^]*Slow +unknown[^]*job:up:sum +ignored/,
    );
    const groupsOf = async (user: string): Promise<unknown> => {
      const response = await api.fixture.ask(
        'GET',
        '/prometheus/api/v1/rules',
        undefined,
        as(user),
      );
      assert.ok(response.type === 'text');
      const { data } = JSON.parse(response.text) as { data: { groups: { name: string }[] } };
      return data.groups.map(({ name }) => name);
    };
    assert.deepEqual(
      [await groupsOf('bob'), await groupsOf('carol')],
      [['skein', 'db', 'web'], []],
    );
  });

  it('silences the alerts of that namespace only', async () => {
    assert.match(await bob('alerts silence Slow --for 1h --why test'), /in namespace shop/);
    assert.match(await bob('alerts silence Slwo --for 1h --why test'), /did you mean Slow/);
    const [, id] = /^silence (\S+)/.exec(await bob('alerts silence all --for 1h --why sale')) ?? [];
    assert.match(await admin('alerts -n shop'), /nobody \(silenced by bob: sale\)/);
    assert.match(await admin('alerts -n bank'), /nobody yet/);
    assert.match(await bob('alerts silence all -n bank --for 1h --why x'), /forbidden/);
    assert.match(
      await bob('alerts silence all -l namespace=bank --for 1h --why x'),
      /cannot select/,
    );
    const [, other] =
      /^silence (\S+)/.exec(await admin('alerts silence margin --for 1h --why secret')) ?? [];
    assert.doesNotMatch(await bob('alerts silence'), /secret/);
    const removal = await api.fixture.ask(
      'DELETE',
      `${SHOP}/namespacesilences/${other}`,
      undefined,
      as('bob'),
    );
    assert.equal(removal.status, 404);
    assert.match(await admin('alerts silence'), /namespace=shop .*bob +sale/);
    assert.match(await bob(`alerts unsilence ${id}`), /ended/);
  });

  it('adds a receiver whose targets are restricted, until an administrator allows more', async () => {
    assert.match(
      await bob('alerts to https://ntfy.test/shop --token word'),
      /namespacereceiver.*created[^]*Sent a test/,
    );
    const { name, token, policy } = notified.at(-1)!;
    assert.deepEqual([name, token, policy?.allowed], ['shop/ntfy', 'word', []]);
    assert.match(await bob('alerts to https://ntfy.test/x -n bank'), /forbidden/);
    assert.match(await bob('alerts to http://127.0.0.1:9/'), /skein alerts allow 127.0.0.1:9/);
    assert.match(await bob('alerts allow 127.0.0.1:9'), /forbidden/);
    await admin('alerts allow 127.0.0.1:9');
    assert.match(await bob('alerts to http://127.0.0.1:9/'), /Sent a test/);
  });

  it('gets no Secret of another namespace or type through a receiver, nor what they may not read', async () => {
    await admin('create secret generic db --from-literal=token=x -n shop');
    assert.equal(await addReceiver({ secret: 'bank/db' }), 400);
    await admin('create role receivers --verb=create --resource=namespacereceivers -n shop');
    await admin('create rolebinding r --role=receivers --user=carol -n shop');
    assert.equal(await addReceiver({}, 'carol'), 403);
    await admin('create rolebinding v --clusterrole=view --user=carol -n shop');
    assert.equal(await addReceiver({ secret: 'alerts-ntfy' }, 'carol'), 403);
    assert.match(await bob('delete namespacereceiver webhook'), /deleted/);
    assert.equal(await addReceiver({ secret: 'db' }), 201);
    assert.match(await bob('alerts test extra'), /no Secret shop\/db of the type/);
  });

  it('is sent no alert of machines, of other namespaces, or of an earlier namespace of that name', () => {
    const alerts = [
      crashIn(''),
      crashIn('bank'),
      { ...crashIn('shop'), namespaceUid: 'old' },
      { ...crashIn('shop'), namespaceUid: 'new' },
    ];
    const firing = new Map(alerts.map((alert, at) => [String(at), alert]));
    const deliveries = new Map([...firing].map(([id, alert]) => [id, { alert, by: {} }]));
    const snapshot = { firing, deliveries, aloneMs: new Map(), isSilenced: () => false };
    const own = snapshotFor(snapshot, { scope: { namespace: 'shop', namespaceUid: 'new' } });
    assert.deepEqual([...own.firing.keys(), ...own.deliveries.keys()], ['3', '3']);
  });

  it("silences only the namespace's receivers, unlike an administrator", async () => {
    await bob('alerts silence crashing web --for 1h --why editor');
    await admin('alerts silence crashing web -n shop --for 1h --why administrator');
    const silences = [...silenceRecords.list(store.view).values()].filter(
      ({ name }) => name === 'web',
    );
    assert.deepEqual(
      silences.filter(isForAllReceivers).map(({ why }) => why),
      ['administrator'],
    );

    const snapshot: AlertSnapshot = {
      firing: new Map([['crash', crashIn('shop')]]),
      deliveries: new Map(),
      aloneMs: new Map([['crash', 0]]),
      isSilenced: (_alert, isInNamespace = false) => isInNamespace,
    };
    const listeners = [
      { name: 'zone', severity: 'warning' },
      { name: 'shop/team', severity: 'warning', scope: { namespace: 'shop', namespaceUid: 'uid' } },
    ] as const;
    const { notifications } = pendingNotifications(
      snapshot,
      listeners,
      crashIn('shop').firedAtMs + 3_600_000,
    );
    assert.deepEqual(
      notifications.map(({ receiver }) => receiver),
      ['zone'],
    );
  });

  it('cannot write the records of others through a peer, because the leader checks them', async () => {
    const accepts = async (resource: string, operation: Operation): Promise<boolean> => {
      const action = {
        group: 'skein.dev',
        resource,
        subresource: '',
        namespace: 'shop',
        verb: 'create',
        name: '',
      };
      const behalf = inNameOf({ type: 'user', user: { name: 'bob', groups: [] }, action });
      return (
        await api.fixture.options.store.transact({ compare: [], success: [operation] }, behalf)
      ).ok;
    };
    const silence = { why: 'x', by: 'bob', setAtMs: 0, untilMs: 1 };
    const receiver = receiverRecords.at('shop/ntfy').read(store.view)!;
    assert.deepEqual(
      [
        await accepts(
          'namespacesilences',
          silenceRecords.at('shop.1').put({ ...silence, namespace: 'shop' }),
        ),
        await accepts('namespacesilences', silenceRecords.at('shop.2').put(silence)),
        await accepts('namespacereceivers', receiverRecords.at('bank/x').put(receiver)),
        await accepts(
          'namespacereceivers',
          receiverRecords.at('shop/x').put({ ...receiver, namespace: 'bank' }),
        ),
      ],
      [true, false, false, false],
    );
  });
});
