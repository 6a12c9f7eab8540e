// The scheduler as a duty: it says why a pod waits, tries again when that may have changed, and survives lost races.

import assert from 'node:assert/strict';
import { allocationKey } from '../../../../actors/objects/scheduling/allocation.ts';
import type { NodeAllocation } from '../../../../actors/objects/scheduling/allocation.ts';
import { storeKey } from '../../../../actors/objects/store/object-keys.ts';
import { createObjects } from '../../../../actors/objects/store/object-store.ts';
import { schedulerActor } from '../../../../actors/zone/scheduling/scheduler-actor.ts';
import { OPERATIONS_LIMIT } from '../../../../consensus/store/transaction.ts';
import { createActorSystem } from '../../../../runtime/index.ts';
import { createMemoryStore } from '../../objects/memory-store.ts';
import { createCluster, testDeployment, testNode, type Cluster } from '../replication/cluster.ts';
import { createRingLogger } from '../../../runtime/simulator/ring-logger.ts';
import { createSimulation } from '../../../runtime/simulator/simulation.ts';

const big = (cpu: string, app = 'big') => ({
  template: {
    metadata: { labels: { app } },
    spec: { containers: [{ name: 'a', image: 'x', resources: { requests: { cpu } } }] },
  },
});

const scheduled = (cluster: Cluster) =>
  cluster.pods()[0]?.status?.conditions?.find(({ type }) => type === 'PodScheduled');

describe('scheduling/scheduler-actor', () => {
  it('says in a condition and an Event why a pod is pending, and binds it once there is capacity', async () => {
    const cluster = await createCluster(1, ['one', 'two', 'three']);
    await cluster.change('Node', 'two', (node) => ({ ...node, spec: { unschedulable: true } }));
    await cluster.create('Deployment', testDeployment('big', 1, big('6')));
    const message = '0/3 nodes are available: 1 node(s) were unschedulable, 2 Insufficient cpu.';
    await cluster.until('it says why', () => scheduled(cluster)?.message === message);
    assert.equal(scheduled(cluster)?.status, 'False');
    assert.equal(scheduled(cluster)?.reason, 'Unschedulable');
    assert.deepEqual(scheduled(cluster), { ...scheduled(cluster), observedGeneration: 1 });
    const events = cluster.eye().objects.view.list('Event', 'default');
    const said = events.find(({ reason }) => reason === 'FailedScheduling');
    assert.equal(said?.message, message);
    assert.equal(said?.type, 'Warning');
    await cluster.change('Node', 'three', (node) => ({
      ...node,
      status: { ...node.status, allocatable: { cpu: '8', memory: '8Gi', pods: '10' } },
    }));
    await cluster.until('it is bound', () => scheduled(cluster)?.status === 'True', 1_000);
    assert.equal(cluster.pods()[0]?.spec?.nodeName, 'three');
  });

  it('binds the other pods of a batch when it throws on one, which says why', async () => {
    const cluster = await createCluster(1, ['one']);
    const { objects } = cluster.eye();
    const writes = ['a', 'bad', 'c'].map((name) => {
      const spec = {
        ...big('100m').template.spec,
        ...(name === 'bad' && { topologySpreadConstraints: 5 as never }),
      };
      const object = { metadata: { name, namespace: 'default', uid: name }, spec };
      return { type: 'create', kind: 'Pod', object } as const;
    });
    void objects.write(writes);
    await cluster.until('the others run', () => cluster.readyPods().length === 2, 1_000);
    const [condition] = objects.view.get('Pod', 'default', 'bad')?.status?.conditions ?? [];
    assert.deepEqual([condition?.status, condition?.reason], ['False', 'SchedulerError']);
    const event = objects.view.list('Event').find(({ reason }) => reason === 'FailedScheduling');
    assert.equal(event?.involvedObject.name, 'bad');
  });

  it('binds a waiting pod as soon as another one leaves', async () => {
    const cluster = await createCluster(2, ['one']);
    await cluster.create('Deployment', testDeployment('first', 1, big('3', 'first')));
    await cluster.until('first', () => cluster.readyPods().length === 1);
    await cluster.create('Deployment', testDeployment('second', 1, big('3', 'second')));
    await cluster.until('second waits', () =>
      cluster.pods().some(({ status }) => status?.conditions?.[0]?.status === 'False'),
    );
    await cluster.run(30_000);
    await cluster.change('Deployment', 'first', (deployment) => ({
      ...deployment,
      spec: { ...deployment.spec!, replicas: 0 },
    }));
    await cluster.until(
      'second is bound',
      () =>
        cluster.pods().every(({ spec }) => spec?.nodeName !== undefined) &&
        cluster.pods().length === 1,
      1_000,
    );
  });

  it('binds a pod that waits for others as soon as one of them is placed', async () => {
    const cluster = await createCluster(6, ['one', 'two']);
    const topologyKey = 'kubernetes.io/hostname';
    for (const name of ['one', 'two']) {
      await cluster.change('Node', name, ({ metadata, ...node }) => ({
        ...node,
        metadata: { ...metadata, labels: { [topologyKey]: name } },
      }));
    }
    const terms = [{ topologyKey, labelSelector: { matchLabels: { app: 'db' } } }];
    const follower = big('100m', 'follower');
    await cluster.create(
      'Deployment',
      testDeployment('follower', 1, {
        template: {
          ...follower.template,
          spec: {
            ...follower.template.spec,
            affinity: { podAffinity: { requiredDuringSchedulingIgnoredDuringExecution: terms } },
          },
        },
      }),
    );
    await cluster.until('it waits', () => scheduled(cluster)?.status === 'False');
    assert.match(scheduled(cluster)?.message ?? '', /2 node\(s\) didn't match pod affinity rules/);
    await cluster.run(30_000);
    await cluster.create('Deployment', testDeployment('db', 1, big('100m', 'db')));
    await cluster.until('both are ready', () => cluster.readyPods().length === 2, 1_000);
    assert.equal(new Set(cluster.pods().map(({ spec }) => spec?.nodeName)).size, 1);
  });

  it('schedules hundreds of pods over many nodes without ever overcommitting', async () => {
    const names = ['one', 'two', 'three'];
    const cluster = await createCluster(3, names);
    for (let at = 0; at < 17; at++) await cluster.create('Node', testNode(`extra-${at}`));
    await cluster.run(100);
    await cluster.create('Deployment', testDeployment('web', 900));
    const bound = () => cluster.pods().filter(({ spec }) => spec?.nodeName !== undefined);
    // 20 nodes of 4 cores, 100m each: 800 fit.
    await cluster.until('all that fit are bound', () => bound().length === 800, 30_000);
    await cluster.run(5_000);
    assert.equal(bound().length, 800);
    for (const node of cluster.eye().objects.view.list('Node')) {
      const kv = cluster.memory.view.get(allocationKey(node.metadata?.name ?? ''))!;
      const held = Object.values(JSON.parse(kv.value) as NodeAllocation);
      assert.equal(
        held.reduce((sum, { cpuMillis }) => sum + cpuMillis, 0),
        4_000,
      );
    }
  });

  it('binds more pods to one node than one transaction takes', async () => {
    const cluster = await createCluster(5, ['one']);
    await cluster.change('Node', 'one', (node) => ({ ...node, spec: { unschedulable: true } }));
    await cluster.create('Deployment', testDeployment('web', 110));
    await cluster.until('all wait', () => cluster.pods().length === 110);
    await cluster.change('Node', 'one', (node) => ({
      ...node,
      spec: {},
      status: { ...node.status, allocatable: { cpu: '64', memory: '64Gi', pods: '110' } },
    }));
    const isBound = ({ spec }: { spec?: { nodeName?: string } }): boolean =>
      spec?.nodeName === 'one';
    await cluster.until(
      'all are bound',
      () => cluster.pods().filter(isBound).length === 110,
      10_000,
    );
    const record = allocationKey('one');
    const bindings = cluster.memory.proposed.filter(({ success }) =>
      success.some(({ key }) => key === record),
    );
    for (const { compare, success } of bindings) {
      assert.ok(Math.max(compare.length, success.length) <= OPERATIONS_LIMIT);
    }
  });

  it('schedules again when another writer took the capacity meanwhile', async () => {
    const cluster = await createCluster(4, ['one', 'two']);
    const taken = JSON.stringify({ rival: { cpuMillis: 4_000, memoryBytes: 0, hostPorts: [] } });
    const write = {
      compare: [],
      success: [{ type: 'put' as const, key: allocationKey('one'), value: taken }],
    };
    const stop = cluster.eye().objects.view.watch(['Pod'], () => {
      // The rival gets in between the decision for the new pod and its write.
      stop();
      cluster.simulation.schedule(1, () => cluster.memory.apply(write));
    });
    await cluster.create('Deployment', testDeployment('big', 2, big('3')));
    await cluster.until('one is bound', () => cluster.readyPods().length === 1);
    await cluster.run(2_000);
    assert.deepEqual(
      cluster
        .pods()
        .map(({ spec }) => spec?.nodeName ?? 'none')
        .sort(),
      ['none', 'two'],
    );
  });

  it('retries pending pods when a pod that held resources goes, and for no other pod', async () => {
    const simulation = createSimulation(1);
    const { clock, random, dispatcher } = simulation.peer('a');
    const log = createRingLogger(clock, 10);
    const onFailure = (): void => undefined;
    const system = createActorSystem({ peer: 'a', clock, random, dispatcher, log, onFailure });
    const store = createMemoryStore();
    const write = (type: 'put' | 'delete', key: string, value: object): void => {
      const operation =
        type === 'put' ? { type, key, value: JSON.stringify(value) } : { type, key };
      store.apply({ compare: [], success: [operation] });
    };
    const podKey = (name: string): string => storeKey({ kind: 'Pod', namespace: 'default', name });
    const put = (name: string, spec: object, phase: string): void =>
      write('put', podKey(name), {
        metadata: { name, namespace: 'default', uid: name },
        spec: {
          containers: [{ name: 'a', image: 'x', resources: { requests: { cpu: '3' } } }],
          ...spec,
        },
        status: { phase },
      });
    write('put', storeKey({ kind: 'Node', namespace: '', name: 'one' }), testNode('one'));
    write('put', allocationKey('one'), {
      running: { cpuMillis: 3_000, memoryBytes: 0, hostPorts: [] },
    });
    put('running', { nodeName: 'one' }, 'Running');
    put('ended', { nodeName: 'one' }, 'Succeeded');
    for (const name of ['first', 'second']) put(name, {}, 'Pending');
    let looks = 0;
    const memberNamed = (): undefined => void (looks += 1);
    system.spawn('scheduler', schedulerActor, {
      objects: createObjects(store),
      store,
      mesh: { member: () => undefined, memberNamed },
      lock: { key: 'fence', createRevision: 0 },
    });
    const pass = () => simulation.run({ untilMs: simulation.nowMs() + 60_000 });
    await pass();
    const before = looks;
    assert.ok(before > 0);
    for (const name of ['ended', 'second']) {
      write('delete', podKey(name), {});
      await pass();
      assert.equal(looks, before, `${name} held no room`);
    }
    // Its node frees the room when the pod has long been gone.
    write('delete', podKey('running'), {});
    await pass();
    write('delete', allocationKey('one'), {});
    await pass();
    assert.ok(looks > before);
    assert.ok(store.view.get(podKey('first'))!.value.includes('"nodeName":"one"'));
  });
});
