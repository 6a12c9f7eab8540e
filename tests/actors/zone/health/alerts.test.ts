// Alerts of a whole zone in virtual time: every fault is notified once, whichever peer holds the duties, and quiet days
// cause no notification.

import assert from 'node:assert/strict';
import type { Pod } from 'kubernetes-types/core/v1.d.ts';
import { ALERT_DUTY } from '../../../../actors/zone/health/alert-controller.ts';
import { silenceRecords } from '../../../../actors/zone/health/silences.ts';
import type { Store, Transaction } from '../../../../consensus/index.ts';
import {
  alertsEnd,
  alertsPrefix,
  FIRING_LIMIT,
  firingIn,
  firingKey,
  silencesPrefix,
  type Alert,
} from '../../../../actors/zone/health/alert.ts';
import { alertDuties } from '../../../../actors/zone/health/alert-duties.ts';
import type { Findings } from '../../../../actors/zone/health/finding-alerts.ts';
import type { AlertNotification } from '../../../../actors/zone/health/notification.ts';
import { NOTIFIER_DUTY } from '../../../../actors/zone/health/delivery.ts';
import { dutyKey, parseHolder } from '../../../../actors/zone/duties/duty.ts';
import { timestamp } from '../../../../actors/kinds/meta/meta.ts';
import type { AlertReceiver } from '../../../../actors/kinds/skein/alert-receiver-fields.ts';
import { failed, ok, SkeinError } from '../../../../runtime/index.ts';
import type { Cluster } from '../replication/cluster.ts';
import { createCluster, testDeployment, testService } from '../replication/cluster.ts';
import { testSources } from './sources.ts';

const SECOND = 1_000;
const MINUTE = 60 * SECOND;

const phone: AlertReceiver = {
  metadata: { name: 'phone', uid: 'phone', generation: 1 },
  spec: { type: 'ntfy', url: 'https://ntfy.example.org/skein', severity: 'warning' },
};

interface Watched {
  readonly cluster: Cluster;
  readonly received: AlertNotification[];
  readonly world: { isAway: boolean; retryAfterMs?: number; found: Findings };
  /** How many messages say this. */
  readonly timesTold: (words: string) => number;
}

async function watched(
  seed: number,
  names: readonly string[],
  isBroken: (pod: Pod) => boolean = () => false,
  withStore = (store: Store): Store => store,
): Promise<Watched> {
  const received: AlertNotification[] = [];
  const world: Watched['world'] = { isAway: false, found: { findings: [], absent: [] } };
  const cluster = await createCluster(seed, names, {
    isBroken,
    duties: ({ store, objects, simulated }) =>
      alertDuties(withStore(store), objects, {
        notify: async (_receiver, notice) => {
          if (world.isAway || notice?.title.includes('refused') === true)
            return failed(
              new SkeinError('unavailable', 'nobody there', {
                retryAfterMs: world.retryAfterMs ?? 0,
              }),
            );
          if (notice !== undefined) received.push(notice);
          return ok(undefined);
        },
        source: () => ({ cluster: 'office', dashboard: 'https://one.test/ui/' }),
        examine: async () => world.found,
        diagnoser: testSources(store, objects.view, simulated.clock),
      }),
  });
  await cluster.create('AlertReceiver', phone);
  const timesTold = (words: string): number =>
    received.filter(({ title, text }) => `${title}\n${text}`.includes(words)).length;
  return { cluster, received, world, timesTold };
}

const holderOf = ({ memory }: Cluster): string =>
  parseHolder(memory.view.get(dutyKey(NOTIFIER_DUTY))?.value ?? '')?.peer ?? '';

describe('alerts', () => {
  it('keep firing when their duty moves, also for a symptom without a start time', async () => {
    const { cluster } = await watched(1, ['one', 'two', 'three']);
    const service = testService('web');
    await cluster.create('Deployment', testDeployment('web', 1));
    await cluster.create('Service', {
      ...service,
      spec: { ...service.spec, ports: [{ port: 80, targetPort: 'absent' }] },
    });
    const alert = (): Alert | undefined => firingIn(cluster.memory.view).get('service.default.web');

    await cluster.until('it fires', () => alert()?.rule === 'wrong-port', 20 * MINUTE);
    const before = alert();
    const { peer } = parseHolder(cluster.memory.view.get(dutyKey(ALERT_DUTY))!.value)!;
    cluster.kill(peer);
    await cluster.run(10 * MINUTE);
    assert.deepEqual(alert(), before);
  });

  it('report a lost machine once, even when the notifying peer is lost, and report its return', async () => {
    const { cluster, received, timesTold } = await watched(1, [
      'one',
      'two',
      'three',
      'four',
      'five',
    ]);
    await cluster.create('Deployment', testDeployment('web', 6));
    await cluster.create('Service', testService('web'));
    await cluster.until('all run', () => cluster.readyPods().length === 6);
    const lost = ['five', 'four', 'three'].find((name) => name !== holderOf(cluster))!;
    cluster.setMember(lost, 'dead');
    await cluster.run(75 * SECOND);
    assert.equal(received.length, 0);
    const teller = holderOf(cluster);
    if (teller !== 'one') cluster.kill(teller);
    await cluster.until('it is told', () => timesTold(`Machine ${lost} is lost`) > 0, 3 * MINUTE);
    assert.match(received[0]!.title, /^\[office\] Machine \w+ is lost/);
    assert.match(received[0]!.text, /To do: Start the machine or its peer/);
    await cluster.run(5 * MINUTE);
    cluster.setMember(lost, 'alive');
    await cluster.until('its return is told', () => timesTold('Over: Machine') > 0, 10 * MINUTE);
    assert.equal(timesTold(`Machine ${lost} is lost`) - timesTold(`Over: Machine ${lost}`), 1);
    assert.equal(timesTold('web'), 0, 'its pods run elsewhere');
  });

  it('are repeated to an Alertmanager each minute without a write, and for five minutes once resolved', async () => {
    const { cluster, received, world } = await watched(2, ['one', 'two'], () => true);
    await cluster.change('AlertReceiver', 'phone', (old) => ({
      ...old,
      spec: { ...old.spec, type: 'alertmanager' },
    }));
    await cluster.create('Deployment', testDeployment('broken', 1));
    await cluster.run(14 * MINUTE);
    const during = async (minutes: number): Promise<readonly AlertNotification[]> => {
      received.length = 0;
      await cluster.run(minutes * MINUTE);
      return received;
    };
    const records = () => cluster.memory.view.range(alertsPrefix, alertsEnd).kvs;
    const before = records();
    assert.equal((await during(10)).length, 10);
    assert.deepEqual(records(), before);
    Object.assign(world, { isAway: true, retryAfterMs: 5.5 * MINUTE });
    await during(1);
    world.isAway = false;
    assert.equal((await during(4)).length, 0, 'Retry-After is honoured');
    await cluster.change('Deployment', 'broken', (old) => ({
      ...old,
      spec: { ...old.spec!, replicas: 0 },
    }));
    assert.equal((await during(15)).filter(({ isOver }) => isOver).length, 6);
    assert.equal((await during(10)).length, 0);
  });

  it('report a workload that lacks pods, once for all of its pods', async () => {
    const { cluster, received } = await watched(2, ['one', 'two'], (pod) =>
      pod.metadata!.name!.startsWith('broken'),
    );
    await cluster.create('Deployment', testDeployment('broken', 3));
    await cluster.create('Service', testService('broken'));
    await cluster.run(9 * MINUTE);
    assert.equal(received.length, 0);
    await cluster.run(5 * MINUTE);
    const titles = received.map(({ title }) => title);
    assert.deepEqual(titles, ['[office] Deployment default/broken has 0 of 3 pods ready']);
    assert.match(received[0]!.text, /Service default\/broken has no ready endpoints/);
    await cluster.change('Deployment', 'broken', (old) => ({
      ...old,
      spec: { ...old.spec!, replicas: 0 },
    }));
    await cluster.run(4 * MINUTE);
    assert.deepEqual(
      received.slice(1).map(({ title, isOver }) => [title, isOver]),
      [['[office] Over: Deployment default/broken has 0 of 3 pods ready', true]],
    );
  });

  it('do not fire during rollouts, drains and peer restarts', async () => {
    const { cluster, received } = await watched(3, ['one', 'two', 'three']);
    await cluster.create('Deployment', testDeployment('web', 4));
    await cluster.create(
      'Deployment',
      testDeployment('single', 1, { strategy: { type: 'Recreate' } }),
    );
    await cluster.create('Service', testService('web'));
    await cluster.create('Service', testService('single'));
    await cluster.run(MINUTE);
    for (const name of ['web', 'single']) {
      await cluster.change('Deployment', name, (old) => ({
        ...old,
        spec: testDeployment(name, 3, { strategy: old.spec!.strategy! }, 'v2').spec!,
      }));
    }
    await cluster.run(MINUTE);
    cluster.setMember('two', 'dead');
    await cluster.run(30 * SECOND);
    cluster.setMember('two', 'alive');
    await cluster.run(2 * MINUTE);
    await cluster.change('Node', 'three', (old) => ({ ...old, spec: { unschedulable: true } }));
    await cluster.run(MINUTE);
    // Somebody works on it, and turns it off.
    cluster.setMember('three', 'dead');
    await cluster.run(10 * MINUTE);
    const revision = cluster.memory.view.revision();
    await cluster.run(10 * MINUTE);
    assert.equal(
      cluster.memory.view.revision(),
      revision,
      'the log grows although nothing happens',
    );
    assert.deepEqual(
      received.map(({ title }) => title),
      [],
    );
  });

  it('do not fire when a Deployment that has long been healthy is scaled up', async () => {
    const { cluster, received } = await watched(9, ['one', 'two']);
    await cluster.create('Deployment', testDeployment('web', 1));
    await cluster.run(15 * MINUTE);
    const records = () => cluster.memory.view.range(alertsPrefix, alertsEnd).kvs.length;
    await cluster.change('Deployment', 'web', (old) => ({
      ...old,
      spec: { ...old.spec!, replicas: 2 },
    }));
    await cluster.run(MINUTE);
    assert.deepEqual([received, records()], [[], 0]);
  });

  async function noticeOfCrash(settings: { readonly withLogs?: true }): Promise<string> {
    const { cluster, received } = await watched(5, ['one', 'two'], () => true);
    await cluster.change('AlertReceiver', 'phone', (old) => ({
      ...old,
      spec: { ...old.spec, ...settings },
    }));
    const nowMs = cluster.eye().simulated.clock.wallMs();
    const [startedAt, finishedAt] = [timestamp(nowMs - 5 * SECOND), timestamp(nowMs)];
    const ended = { exitCode: 3, startedAt, finishedAt };
    const main = { name: 'main', image: '', imageID: '', ready: false, restartCount: 3 };
    await cluster.create('Pod', {
      metadata: { name: 'shop', namespace: 'default', uid: 'shop' },
      spec: { nodeName: 'one', containers: [{ name: 'main' }] },
    });
    await cluster.run(10 * SECOND);
    await cluster.change('Pod', 'shop', (old) => ({
      ...old,
      status: {
        phase: 'Running',
        containerStatuses: [{ ...main, lastState: { terminated: ended } }],
      },
    }));
    await cluster.until('it is told', () => received.length > 0, 2 * MINUTE);
    assert.equal(received[0]!.title, '[office] Pod default/shop keeps crashing on one');
    return received[0]!.text;
  }

  it('quote no logs by default', async () => {
    const text = await noticeOfCrash({});
    assert.match(text, /exited with code 3/);
    assert.doesNotMatch(text, /first|no +database/);
  });

  it('quote the last log lines on request, without terminal control characters', async () => {
    assert.match(
      await noticeOfCrash({ withLogs: true }),
      /exited with code 3.*\nLast log lines:\n> first\n> no {2}database\n/,
    );
  });

  it('report a lost machine however many pods are broken', async () => {
    const { cluster, timesTold } = await watched(7, ['one', 'two', 'three']);
    await cluster.run(MINUTE);
    const broken = { rule: 'crashing', severity: 'warning', kind: 'Pod', namespace: 'test' };
    cluster.memory.apply({
      compare: [],
      success: Array.from({ length: FIRING_LIMIT }, (_, at) => {
        const alert = { ...broken, name: `p${at}`, title: 'broken', sinceMs: 0, firedAtMs: 0 };
        const key = firingKey(`pod.test.p${at}`);
        return { type: 'put', key, value: JSON.stringify(alert) } as const;
      }),
    });
    cluster.setMember('three', 'dead');
    await cluster.until('it is told', () => timesTold('Machine three is lost') > 0, 5 * MINUTE);
  });

  it('reach each of several receivers once, although they share a delivery record', async () => {
    const { cluster, world, timesTold } = await watched(8, ['one', 'two']);
    for (const name of ['pager', 'chat'])
      await cluster.create('AlertReceiver', {
        ...phone,
        metadata: { name, uid: name, generation: 1 },
      });
    const finding = {
      severity: 'fault',
      peers: ['one'],
      check: 'webhooks',
      sentence: 'webhook a fails',
    } as const;
    world.found = { findings: [finding], absent: [] };
    await cluster.until('all are notified', () => timesTold('Webhook a') >= 3, 15 * MINUTE);
    world.found = {
      findings: [{ ...finding, check: 'engine', sentence: 'the engine fails' }, finding],
      absent: [],
    };
    await cluster.until(
      'the next alert is sent',
      () => timesTold('he engine fails') >= 3,
      15 * MINUTE,
    );
    assert.equal(timesTold('Webhook a'), 3);
  });

  it('are delivered although the receiver refuses another alert', async () => {
    const { cluster, world, timesTold } = await watched(8, ['one', 'two']);
    const finding = { severity: 'fault', peers: ['one'] } as const;
    world.found = {
      findings: [
        { ...finding, check: 'engine', sentence: 'this is refused' },
        { ...finding, check: 'webhooks', sentence: 'webhook a fails' },
      ],
      absent: [],
    };
    await cluster.until('the other is told', () => timesTold('Webhook a') > 0, 15 * MINUTE);
  });

  it('do not keep retrying a write that the store refuses', async () => {
    const isTidying = ({ success }: Transaction): boolean =>
      success.some((one) => one.type === 'delete' && one.key.startsWith(silencesPrefix));
    let refusals = 0;
    const { cluster } = await watched(6, ['one'], undefined, (store) => ({
      ...store,
      transact: async (transaction, options) =>
        isTidying(transaction) && ++refusals < 100
          ? failed(new SkeinError('unavailable', 'the disk is full'))
          : store.transact(transaction, options),
    }));
    const over = { why: 'known', by: 'anna', setAtMs: 0, untilMs: 1 };
    cluster.memory.apply({
      compare: [],
      success: [{ type: 'put', key: silenceRecords.at('over').key, value: JSON.stringify(over) }],
    });
    await cluster.run(5 * MINUTE);
    assert.ok(refusals > 0 && refusals < 20, `asked ${refusals} times`);
  });

  it('wait for an unreachable receiver, report that in its status, and then send only what still fires', async () => {
    const { cluster, received, world } = await watched(4, ['one', 'two']);
    const reached = () =>
      cluster.eye().objects.view.get('AlertReceiver', '', 'phone')?.status?.conditions?.[0];
    const finding = {
      check: 'webhooks',
      severity: 'fault',
      peers: ['one'],
      about: 'webhook a',
      sentence: 'webhook a fails',
      remedy: 'mend its server',
    } as const;
    world.isAway = true;
    world.found = {
      findings: [finding, { ...finding, about: 'b', sentence: 'b fails' }],
      absent: [],
    };
    await cluster.until('it is missed', () => reached()?.status === 'False', 15 * MINUTE);
    assert.equal(reached()?.message, 'nobody there');
    world.found = { findings: [finding], absent: [] };
    await cluster.run(15 * MINUTE);
    world.isAway = false;
    await cluster.until('it is reached', () => reached()?.status === 'True', 15 * MINUTE);
    assert.deepEqual(
      received.map(({ title }) => title),
      ['[office] Webhook a fails'],
    );
  });
});
