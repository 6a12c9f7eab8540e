// Users' rules and the receivers of namespaces in a whole zone, in virtual time.

import assert from 'node:assert/strict';
import { storeKey } from '../../../../../actors/objects/store/object-keys.ts';
import { NAMESPACE_UID } from '../../../../../actors/promql/labels.ts';
import { RULES_LABEL } from '../../../../../actors/promql/rules/rule-objects.ts';
import { dutyKey, parseHolder } from '../../../../../actors/zone/duties/duty.ts';
import { alertDuties } from '../../../../../actors/zone/health/alert-duties.ts';
import { firingIn } from '../../../../../actors/zone/health/alert.ts';
import { receiverRecords } from '../../../../../actors/zone/health/receivers/namespace-receivers.ts';
import {
  RULES_DUTY,
  rulesDuty,
} from '../../../../../actors/zone/health/user-rules/rule-evaluator.ts';
import {
  pendingRecords,
  statusRecords,
} from '../../../../../actors/zone/health/user-rules/rule-records.ts';
import { prefixEnd } from '../../../../../consensus/index.ts';
import { ok } from '../../../../../runtime/index.ts';
import { MemorySource, series } from '../../../promql/memory-source.ts';
import { createCluster, testDeployment } from '../../replication/cluster.ts';
import { testSources } from '../sources.ts';

const MINUTE = 60_000;
const source = () => ({ cluster: 'office', dashboard: '' });

/** Has the namespaces `default` and `bank`, each with a receiver. */
async function zoneWithReceivers(names: readonly string[]) {
  const received: string[] = [];
  const world = { queues: 1, queries: 0 };
  const cluster = await createCluster(3, names, {
    isBroken: () => true,
    duties: ({ store, objects, simulated: { clock } }) => {
      const current = (): MemorySource => {
        world.queries++;
        const samples = [[clock.wallMs() / 1_000 - 60, 7]] as const;
        const labels = { __name__: 'jobs', namespace: 'default', [NAMESPACE_UID]: 'default' };
        return new MemorySource(
          Array.from({ length: world.queues }, (_, at) =>
            series({ ...labels, queue: `q${at}` }, samples),
          ),
        );
      };
      return [
        rulesDuty({ store, objects, source, series: current }),
        ...alertDuties(store, objects, {
          source,
          notify: async ({ name }, notice) => ok(void received.push(`${name} ${notice?.title}`)),
          examine: async () => ({ findings: [], absent: [] }),
          diagnoser: testSources(store, objects.view, clock),
        }),
      ];
    },
  });
  const { memory } = cluster;
  for (const namespace of ['default', 'bank']) {
    const key = storeKey({ kind: 'Namespace', namespace: '', name: namespace });
    const value = JSON.stringify({ metadata: { name: namespace, uid: namespace } });
    const spec = { type: 'webhook', url: 'https://chat.test' } as const;
    const receiver = { spec, namespace, namespaceUid: namespace, by: 'bob', createdAtMs: 0 };
    const success = [
      { type: 'put', key, value } as const,
      receiverRecords.at(`${namespace}/chat`).put(receiver),
    ];
    memory.apply({ compare: [], success });
  }
  const data = (rules: readonly object[]) => ({
    rules: JSON.stringify({ groups: [{ name: 'g', rules }] }),
  });
  const addRules = (...rules: object[]): Promise<void> =>
    cluster.create('ConfigMap', {
      metadata: {
        name: 'rules',
        namespace: 'default',
        uid: 'rules',
        labels: { [RULES_LABEL]: 'true' },
      },
      data: data(rules),
    });
  const holder = (): string | undefined =>
    parseHolder(memory.view.get(dutyKey(RULES_DUTY))?.value ?? '')?.peer;
  const records = () => memory.view.range('/skein/alert', prefixEnd('/skein/alert')).kvs;
  return { cluster, view: memory.view, received, world, addRules, holder, records };
}

const backlog = {
  alert: 'Backlog',
  expr: 'jobs > 5',
  annotations: { summary: '{{ $value }} jobs' },
};

describe("a namespace's own alerts", () => {
  it('stay pending and firing while the duty moves, and reach only its receiver', async () => {
    const { cluster, view, received, world, addRules, holder, records } = await zoneWithReceivers([
      'one',
      'two',
      'three',
      'four',
    ]);
    const moveDuty = (): void => {
      const peer = holder()!;
      cluster.setLeader(
        cluster.peers.find((one) => one.name !== peer && one.simulated.status() === 'running')!
          .name,
      );
      cluster.kill(peer);
    };
    await addRules({ ...backlog, for: '3m' });
    await cluster.until('it is pending', () => pendingRecords.list(view).size === 1, MINUTE);
    const [pending] = pendingRecords.list(view).values();
    await cluster.run(MINUTE);
    moveDuty();
    await cluster.until('it is sent', () => received.length > 0, 4 * MINUTE);
    const [alert] = firingIn(view).values();
    assert.equal(alert!.sinceMs, pending!.sinceMs);
    await cluster.run(MINUTE);
    const before = records();
    moveDuty();
    await cluster.run(6 * MINUTE);
    assert.deepEqual(records(), before, 'a steady alert causes no write');
    world.queues = 0;
    await cluster.until('it is resolved', () => received.length > 1, MINUTE);
    assert.deepEqual(received, [
      'default/chat [office] Backlog in default: 7 jobs',
      'default/chat [office] Over: Backlog in default: 7 jobs',
    ]);
  });

  it('are limited in number, stay as they are while the rule fails, and end with it', async () => {
    const { cluster, view, world, addRules, holder } = await zoneWithReceivers(['one']);
    const error = (): string => [...statusRecords.list(view).values()][0]?.error ?? '';
    await cluster.run(MINUTE);
    assert.equal(holder(), undefined, 'without rules there is no duty');
    world.queues = 120;
    await addRules(backlog);
    await cluster.until(
      'the limit is reported',
      () => /20 of its 120 alerts/.test(error()),
      MINUTE,
    );
    await cluster.run(4.75 * MINUTE);
    world.queues = 10_001;
    await cluster.until('the cost is reported', () => /10000 series/.test(error()), 2 * MINUTE);
    assert.equal(firingIn(view).size, 100);
    await cluster.change('ConfigMap', 'rules', (old) => ({ ...old, data: {} }));
    await cluster.until(
      'all is deleted',
      () => firingIn(view).size + statusRecords.list(view).size === 0,
      MINUTE,
    );
    world.queries = 0;
    await cluster.run(2 * MINUTE);
    assert.equal(world.queries, 0);
  });

  it('include those of built-in rules, without a receiver for the cluster', async () => {
    const { cluster, received } = await zoneWithReceivers(['one', 'two']);
    await cluster.create('Deployment', testDeployment('web', 1));
    await cluster.until('it is sent', () => received.length > 0, 20 * MINUTE);
    await cluster.run(MINUTE);
    assert.equal(received.length, 1, received.join());
    assert.match(received[0]!, /^default\/chat .*web/);
  });
});
