// What a peer publishes about itself, and when it publishes nothing.

import { deepEqual, equal, ok } from 'node:assert/strict';
import { endpointHealthActor } from '../../../../../actors/node/metrics/telemetry/endpoint-health-actor.ts';
import type { EndpointHealthMessage } from '../../../../../actors/node/metrics/telemetry/endpoint-health-actor.ts';
import { loadActor, type Load } from '../../../../../actors/node/metrics/telemetry/load-actor.ts';
import { nodeFactsActor } from '../../../../../actors/node/metrics/telemetry/node-facts-actor.ts';
import { createMemoryStore, type MemoryStore } from '../../../objects/memory-store.ts';
import { nodeFacts } from '../../../../../actors/node/metrics/telemetry/node-facts.ts';
import { publishIntervalMs } from '../../../../../actors/node/metrics/telemetry/publish-interval.ts';
import type { ObjectChange } from '../../../../../actors/objects/objects.ts';
import { storeKey } from '../../../../../actors/objects/store/object-keys.ts';
import { createObjects } from '../../../../../actors/objects/store/object-store.ts';
import type { Stored } from '../../../../../actors/kinds/kinds.ts';
import type { NodeFacts } from '../../../../../mesh/index.ts';
import { createActorSystem } from '../../../../../runtime/index.ts';
import { asStored } from '../../../../stored-objects.ts';
import { createRingLogger } from '../../../../runtime/simulator/ring-logger.ts';
import { createSimulation } from '../../../../runtime/simulator/simulation.ts';

const node = (over: Partial<Stored<'Node'>> = {}): Stored<'Node'> =>
  asStored({
    metadata: {
      name: 'a',
      labels: { rack: 'r1' },
      annotations: { 'skein.dev/drivers': 'process,cri', 'skein.dev/price': '0.5' },
    },
    spec: {},
    status: { capacity: { cpu: '2', memory: '4Gi', pods: '110' } },
    ...over,
  });

/** An actor's world: virtual time, a view whose objects the test sets, and what was told to the mesh. */
function world() {
  const simulation = createSimulation(1);
  const host = simulation.peer('a');
  const system = createActorSystem({
    peer: 'a',
    clock: host.clock,
    random: host.random,
    dispatcher: host.dispatcher,
    log: createRingLogger(host.clock, 10),
    onFailure: (path, error) => {
      throw new Error(`${path} failed`, { cause: error });
    },
  });
  const told: NodeFacts[] = [];
  const changed = new Set<(change: ObjectChange) => void>();
  return {
    system,
    told,
    mesh: { setFacts: (facts: NodeFacts) => void told.push(facts) },
    watch: (_kinds: unknown, listener: (change: ObjectChange) => void) => {
      changed.add(listener);
      return () => changed.delete(listener);
    },
    change: (name: string) => {
      const key = { namespace: '', name };
      for (const listener of changed) listener({ key } as ObjectChange);
    },
    pass: (ms: number) => simulation.run({ untilMs: simulation.nowMs() + ms }),
  };
}

describe('load', () => {
  it('is published less often the more peers there are', () => {
    deepEqual(
      [1, 50, 75, 100, 1_000, 2_000].map(publishIntervalMs),
      [5_000, 5_000, 7_500, 10_000, 30_000, 60_000],
    );
  });

  const telling = (size: number) => {
    const { system, told, mesh, pass } = world();
    const now: { load: Load; pods: number } = { load: { cpu: 0.5, memory: 0.5 }, pods: 0 };
    const members = () => Array.from({ length: size }, () => ({}) as never);
    system.spawn('load', loadActor, {
      measure: () => now.load,
      allocated: () => ({ cpuMillis: 0, memoryBytes: 0, pods: now.pods }),
      mesh: { ...mesh, members },
    });
    return { now, told, pass };
  };

  it('is rounded, and published again only when it has moved by more than a step', async () => {
    const { now, told, pass } = telling(3);
    now.load = { cpu: 0.512, memory: 0.49 };
    await pass(60_000);
    now.load = { cpu: 0.56, memory: 0.45 };
    await pass(60_000);
    equal(told.length, 1);
    deepEqual(told[0]!.load, { cpu: 0.5, memory: 0.5 });
    now.load = { cpu: 0.58, memory: 0.45 };
    await pass(60_000);
    deepEqual(told[1]!.load, { cpu: 0.6, memory: 0.45 });
    now.pods = 1;
    await pass(60_000);
    equal(told[2]!.allocated!.pods, 1);
    equal(told.length, 3);
  });

  it('that changes constantly is published no more often than the size of the cluster allows', async () => {
    for (const [size, most] of [
      [3, 60],
      [100, 30],
      [1_000, 10],
    ] as const) {
      const { now, told, pass } = telling(size);
      for (let i = 0; i < 60; i++) {
        now.load = { cpu: (i % 2) * 0.5, memory: 0 };
        await pass(5_000);
      }
      ok(told.length <= most + 1 && told.length >= most / 2 - 1, `${size}: ${told.length}`);
    }
  });
});

describe('facts of a Node', () => {
  it('are its labels, taints, cordon, drivers, price and sizes', () => {
    const taints = [{ key: 'gpu', effect: 'NoSchedule' }];
    deepEqual(nodeFacts(node({ spec: { unschedulable: true, taints } })), {
      labels: { rack: 'r1' },
      taints,
      isCordoned: true,
      drivers: ['process', 'cri'],
      price: '0.5',
      publicAddresses: undefined,
      capacity: { cpu: '2', memory: '4Gi', pods: '110' },
    });
  });

  it('are bounded, however many labels it has', () => {
    const many = Array.from({ length: 1_000 }, (_, i) => [`l${i}`, 'v']);
    const labels = Object.fromEntries(many) as Record<string, string>;
    equal(Object.keys(nodeFacts(node(asStored({ metadata: { labels } }))).labels!).length, 128);
  });

  it('are published when that Node changes, and for no other', async () => {
    const { system, told, mesh, watch, change, pass } = world();
    const held: { node?: Stored<'Node'> } = {};
    const view = { get: () => held.node, watch } as never;
    system.spawn('node-facts', nodeFactsActor, { name: 'a', view, mesh });
    await pass(10);
    equal(told.length, 0);
    held.node = node();
    change('b');
    await pass(10);
    equal(told.length, 0);
    change('a');
    await pass(10);
    deepEqual(told[0]!.labels, { rack: 'r1' });
  });
});

describe('health of endpoints', () => {
  /** `prepare` sees the store before the actor starts. */
  const scene = (
    prepare: (store: MemoryStore) => void = () => undefined,
    current = Promise.resolve(),
    engine = Promise.resolve(),
  ) => {
    const { system, told, mesh, pass } = world();
    const store = createMemoryStore();
    prepare(store);
    const { view } = createObjects(store);
    const slice = (name: string, uids: readonly string[], conditions: object = { ready: true }) => {
      const key = storeKey({ kind: 'EndpointSlice', namespace: 'default', name });
      const endpoints = uids.map((uid) => ({ addresses: [], conditions, targetRef: { uid } }));
      const value = JSON.stringify({ metadata: { name, namespace: 'default' }, endpoints });
      store.apply({ compare: [], success: [{ type: 'put', key, value }] });
    };
    const ref = system.spawn('health', endpointHealthActor, {
      node: 'a',
      view,
      mesh,
      current,
      engine,
    });
    const serves = async (uid: string, isServing: boolean) => {
      ref.tell({ type: 'serves', uid, isServing } satisfies EndpointHealthMessage);
      await pass(10);
    };
    return { slice, told, serves, pass };
  };
  /** Pods of this peer behind a Service. */
  const withPods =
    (uids: readonly string[]) =>
    (store: MemoryStore): void => {
      const put = (kind: 'Pod' | 'EndpointSlice', name: string, value: object): void => {
        const key = storeKey({ kind, namespace: 'default', name });
        const metadata = { name, namespace: 'default', uid: name };
        const text = JSON.stringify({ metadata, ...value });
        store.apply({ compare: [], success: [{ type: 'put', key, value: text }] });
      };
      for (const uid of uids) put('Pod', uid, { spec: { nodeName: 'a' } });
      const endpoints = uids.map((uid) => ({ addresses: [], targetRef: { uid } }));
      put('EndpointSlice', 's', { endpoints });
    };
  const toldPods = (told: readonly NodeFacts[]): readonly NodeFacts[] =>
    told.filter((facts) => 'unready' in facts);

  it('is published while a pod is not serving and the store still lists it as ready', async () => {
    const { slice, told, serves, pass } = scene();
    slice('s', ['p', 'q']);
    await serves('p', true);
    deepEqual(toldPods(told), []);
    await serves('p', false);
    deepEqual(told.at(-1), { unready: ['p'] });
    slice('other', ['q']);
    await pass(10);
    equal(toldPods(told).length, 1);
    slice('s', ['p'], { ready: false, serving: false });
    await pass(10);
    deepEqual(told.at(-1), { unready: undefined });
  });

  it('is known after a start once all pods behind Services were checked', async () => {
    const { told, serves, pass } = scene(withPods(['p', 'q']));
    await serves('p', true);
    deepEqual(told, []);
    await serves('q', false);
    await pass(10);
    deepEqual(told, [{ unready: ['q'] }, { isStarting: undefined }]);
  });

  it('is eventually known although a pod never reports, but not before the engine answers', async () => {
    let answer = (): void => undefined;
    const engine = new Promise<void>((resolve) => (answer = resolve));
    const { told, pass } = scene(withPods(['p']), undefined, engine);
    await pass(60_000);
    deepEqual(told, []);
    answer();
    await pass(20_000);
    deepEqual(told, [{ isStarting: undefined }]);
  });

  it('is not known before the view is up to date', async () => {
    let update = (): void => undefined;
    const current = new Promise<void>((resolve) => (update = resolve));
    const { told, pass } = scene(undefined, current);
    await pass(1_000);
    deepEqual(told, []);
    update();
    await pass(10);
    deepEqual(told, [{ isStarting: undefined }]);
  });

  it('is withdrawn when the pod serves again', async () => {
    const { slice, told, serves } = scene();
    slice('s', ['p']);
    await serves('p', false);
    await serves('p', true);
    deepEqual(told.at(-1), { unready: undefined });
  });

  it('leaves out pods behind no Service, and is bounded', async () => {
    const { slice, told, serves } = scene();
    await serves('nobody', false);
    deepEqual(toldPods(told), [{ unready: undefined }]);
    const uids = Array.from({ length: 100 }, (_, i) => `p${i}`);
    slice('s', uids);
    for (const uid of uids) await serves(uid, false);
    equal((told.at(-1)!.unready ?? []).length, 64);
  });
});
