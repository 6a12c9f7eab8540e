// DaemonSets: one pod on each node that fits, updates within their limits, failed pods that rest, revisions, counts.

import assert from 'node:assert/strict';
import * as fc from 'fast-check';
import type { DaemonSet, DaemonSetSpec } from 'kubernetes-types/apps/v1.d.ts';
import type { Node, Pod, PodSpec, Taint } from 'kubernetes-types/core/v1.d.ts';
import { createObjects, type ObjectStore } from '../../../../actors/objects/store/object-store.ts';
import { daemonTolerations } from '../../../../actors/zone/replication/daemon-set/daemon-pod.ts';
import { canonicalJson } from '../../../../actors/kinds/values/canonical-json.ts';
import { reconcileDaemonSet } from '../../../../actors/zone/replication/daemon-set/daemon-set-controller.ts';
import { fitOf } from '../../../../actors/zone/replication/daemon-set/node-fit.ts';
import { createSeededRandom } from '../../../../runtime/index.ts';
import { createMemoryStore } from '../../objects/memory-store.ts';
import { createCluster, testNode } from './cluster.ts';

const testSet = (spec: Partial<DaemonSetSpec> = {}, podSpec: Partial<PodSpec> = {}): DaemonSet => ({
  apiVersion: 'apps/v1',
  kind: 'DaemonSet',
  metadata: { name: 'agent', namespace: 'default', uid: 'agent', generation: 1 },
  spec: {
    selector: { matchLabels: { app: 'agent' } },
    template: {
      metadata: { labels: { app: 'agent' } },
      spec: { containers: [{ name: 'main', image: 'v1' }], ...podSpec },
    },
    updateStrategy: { type: 'RollingUpdate', rollingUpdate: { maxUnavailable: 1, maxSurge: 0 } },
    ...spec,
  },
});

const strategy = (maxUnavailable: number | string, maxSurge: number | string = 0) => ({
  updateStrategy: { type: 'RollingUpdate', rollingUpdate: { maxUnavailable, maxSurge } },
});

const nodeOf = (pod: Pod): string =>
  pod.spec?.nodeName ??
  pod.spec!.affinity!.nodeAffinity!.requiredDuringSchedulingIgnoredDuringExecution!
    .nodeSelectorTerms[0]!.matchFields![0]!.values![0]!;

const imageOf = (pod: Pod): string | undefined => pod.spec?.containers[0]?.image;
const isEnding = ({ metadata }: Pod): boolean => metadata?.deletionTimestamp !== undefined;

/** A zone with one set, whose pods do what the test says. */
class Stage {
  readonly objects: ObjectStore = createObjects(createMemoryStore());
  readonly random = createSeededRandom(1);
  nowMs = Date.UTC(2026, 0, 1);

  async write(...writes: Parameters<ObjectStore['write']>[0]): Promise<void> {
    const result = await this.objects.write(writes);
    if (!result.ok) throw result.error;
  }
  get set(): DaemonSet {
    return this.objects.view.get('DaemonSet', 'default', 'agent')!;
  }
  get pods(): readonly Pod[] {
    return this.objects.view.list('Pod');
  }
  places(): readonly string[] {
    return this.pods.map(nodeOf).sort();
  }
  async change(spec: Partial<DaemonSetSpec>): Promise<void> {
    const object = { ...this.set, spec: { ...this.set.spec!, ...spec } };
    await this.write({ type: 'update', kind: 'DaemonSet', object });
  }
  async template(image: string): Promise<void> {
    const { template } = this.set.spec!;
    const spec = { ...template.spec, containers: [{ name: 'main', image }] };
    await this.change({ template: { ...template, spec } });
  }
  async node(name: string, change: Partial<Node> = {}): Promise<void> {
    const type = this.objects.view.get('Node', '', name) === undefined ? 'create' : 'update';
    const { resourceVersion } = this.objects.view.get('Node', '', name)?.metadata ?? {};
    const object = testNode(name, change);
    const metadata = { ...object.metadata, ...(resourceVersion && { resourceVersion }) };
    await this.write({ type, kind: 'Node', object: { ...object, metadata } });
  }
  /** Decides until there is nothing to do; how long it would wait then. */
  async settle(): Promise<number | undefined> {
    for (let round = 0; round < 50; round++) {
      const { nowMs, random } = this;
      const plan = reconcileDaemonSet(this.objects.view, 'default/agent', { nowMs, random });
      if (plan.writes.length === 0) return plan.requeueAfterMs;
      assert.ok(plan.writes.length + (plan.notes ?? []).length <= 120, 'it fits a transaction');
      await this.write(...plan.writes);
    }
    throw new Error('does not converge');
  }
  async become(pod: Pod, status: Pod['status']): Promise<void> {
    const lastTransitionTime = new Date(this.nowMs).toISOString();
    const conditions = (status?.conditions ?? []).map((one) => ({ ...one, lastTransitionTime }));
    const spec = { ...pod.spec!, nodeName: nodeOf(pod) };
    const object = { ...pod, spec, status: { ...status, conditions } };
    await this.write({ type: 'update', kind: 'Pod', object });
  }
  async setReady(pod: Pod, status = 'True'): Promise<void> {
    await this.become(pod, { phase: 'Running', conditions: [{ type: 'Ready', status }] });
  }
  /** Ends one pod that was asked to, or makes one ready; whether there was any. */
  async live(): Promise<boolean> {
    await this.settle();
    const going = this.pods.find(isEnding);
    const fresh = this.pods.find(({ status }) => status?.phase === 'Pending');
    if (going !== undefined) await this.write({ type: 'delete', kind: 'Pod', object: going });
    else if (fresh !== undefined) await this.setReady(fresh);
    return going !== undefined || fresh !== undefined;
  }
}

async function stageWith(set: DaemonSet, ...nodes: readonly string[]): Promise<Stage> {
  const stage = new Stage();
  for (const name of nodes) await stage.node(name);
  await stage.write({ type: 'create', kind: 'DaemonSet', object: set });
  while (await stage.live());
  return stage;
}

const taint = (key: string, effect: string): Taint => ({ key, effect });

describe('replication/daemon-set', () => {
  it('targets the nodes that its template fits, and keeps pods on nodes that only refuse new pods', () => {
    const labels = { disk: 'ssd' };
    const required = (nodeSelectorTerms: object[]) => ({
      affinity: {
        nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms } },
      },
    });
    const ssd = { matchExpressions: [{ key: 'disk', operator: 'In', values: ['ssd'] }] };
    const cases: readonly [string, Partial<PodSpec>, readonly Taint[], boolean, boolean][] = [
      ['anything', {}, [], true, true],
      ['its name', { nodeName: 'one' }, [], true, true],
      ['another name', { nodeName: 'two' }, [], false, false],
      ['its labels', { nodeSelector: labels }, [], true, true],
      ['other labels', { nodeSelector: { disk: 'hdd' } }, [], false, false],
      ['its affinity', required([ssd]), [], true, true],
      [
        'its name and other labels',
        { nodeName: 'one', nodeSelector: { a: 'b' } },
        [],
        false,
        false,
      ],
      ['no affinity', required([{ matchFields: [] }]), [], false, false],
      ['a taint for new pods', {}, [taint('a', 'NoSchedule')], false, true],
      ['a taint for all pods', {}, [taint('a', 'NoExecute')], false, false],
      ['a wish of the node', {}, [taint('a', 'PreferNoSchedule')], true, true],
      [
        'a tolerated taint',
        { tolerations: [{ key: 'a', operator: 'Exists' }] },
        [taint('a', 'NoExecute')],
        true,
        true,
      ],
      ['a cordon', {}, [taint('node.kubernetes.io/unschedulable', 'NoSchedule')], true, true],
      ['a lost node', {}, [taint('node.kubernetes.io/unreachable', 'NoExecute')], true, true],
      [
        'no network',
        {},
        [taint('node.kubernetes.io/network-unavailable', 'NoSchedule')],
        false,
        true,
      ],
      [
        'the network of the node',
        { hostNetwork: true },
        [taint('node.kubernetes.io/network-unavailable', 'NoSchedule')],
        true,
        true,
      ],
    ];
    for (const [what, change, taints, shouldRun, mayStay] of cases) {
      const spec: PodSpec = { containers: [], ...change };
      const node = testNode('one', { metadata: { labels }, spec: { taints: [...taints] } });
      const fit = fitOf(spec, daemonTolerations(spec), node);
      assert.deepEqual(fit, { shouldRun, mayStay }, what);
    }
  });

  it('makes a pod that only its node can take, and counts what is there', async () => {
    const stage = await stageWith(testSet(), 'one', 'two');
    assert.deepEqual(stage.places(), ['one', 'two']);
    const { conditions: _, ...status } = stage.set.status!;
    assert.deepEqual(status, {
      desiredNumberScheduled: 2,
      currentNumberScheduled: 2,
      numberMisscheduled: 0,
      numberReady: 2,
      updatedNumberScheduled: 2,
      numberAvailable: 2,
      numberUnavailable: 0,
      observedGeneration: 1,
    });
    await stage.node('two', { spec: { taints: [taint('a', 'NoSchedule')] } });
    await stage.settle();
    const { desiredNumberScheduled, numberMisscheduled } = stage.set.status!;
    assert.deepEqual([desiredNumberScheduled, numberMisscheduled], [1, 1]);
  });

  it('keeps the affinity of its template that does not choose nodes', async () => {
    const affinity = { podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [] } };
    const stage = await stageWith(testSet({}, { affinity }), 'one');
    assert.deepEqual(stage.pods[0]?.spec?.affinity?.podAntiAffinity, affinity.podAntiAffinity);
  });

  it('follows nodes that come, go and change', async () => {
    const stage = await stageWith(testSet({}, { nodeSelector: { a: 'b' } }), 'one');
    assert.deepEqual(stage.places(), []);
    await stage.node('one', { metadata: { labels: { a: 'b' } } });
    await stage.node('two', { metadata: { labels: { a: 'b' } } });
    while (await stage.live());
    assert.deepEqual(stage.places(), ['one', 'two']);
    await stage.node('one');
    while (await stage.live());
    assert.deepEqual(stage.places(), ['two']);
    // A pod that waits for a node that is gone would wait for ever.
    await stage.node('three', { metadata: { labels: { a: 'b' } } });
    await stage.settle();
    assert.deepEqual(stage.places(), ['three', 'two']);
    const three = stage.objects.view.get('Node', '', 'three')!;
    await stage.write({ type: 'delete', kind: 'Node', object: three });
    await stage.settle();
    assert.deepEqual(stage.places(), ['two']);
  });

  it('takes over matching pods, and keeps the oldest where there are several', async () => {
    const stage = new Stage();
    await stage.node('one');
    for (const [name, day] of [
      ['old', 1],
      ['young', 2],
    ] as const) {
      const creationTimestamp = `2025-12-0${day}T00:00:00Z`;
      const metadata = {
        name,
        namespace: 'default',
        uid: name,
        labels: { app: 'agent' },
        creationTimestamp,
      };
      const spec = { containers: [{ name: 'main' }], nodeName: 'one' };
      await stage.write({ type: 'create', kind: 'Pod', object: { metadata, spec } });
    }
    const object = testSet({ updateStrategy: { type: 'OnDelete' } });
    await stage.write({ type: 'create', kind: 'DaemonSet', object });
    await stage.settle();
    const stays = stage.pods.filter((pod) => !isEnding(pod)).map(({ metadata }) => metadata?.name);
    assert.deepEqual(stays, ['old']);
  });

  it('replaces a failed pod at once, and each further one later', async () => {
    const stage = await stageWith(testSet(), 'one');
    const waits: (number | undefined)[] = [];
    for (let failure = 0; failure < 4; failure++) {
      const pod = stage.pods.find((one) => !isEnding(one))!;
      await stage.become(pod, { phase: 'Failed', reason: 'Evicted' });
      const waitMs = await stage.settle();
      waits.push(waitMs);
      assert.equal(stage.pods.filter((one) => !isEnding(one)).length, 1);
      stage.nowMs += waitMs ?? 0;
      await stage.settle();
      for (const gone of stage.pods.filter(isEnding)) {
        await stage.write({ type: 'delete', kind: 'Pod', object: gone });
      }
      assert.notEqual(stage.pods[0]?.metadata?.uid, pod.metadata?.uid);
    }
    assert.deepEqual(waits, [undefined, 1_000, 2_000, 4_000]);
  });

  it('updates its pods node by node, and old ones that do not work first', async () => {
    const stage = await stageWith(testSet(), 'one', 'two', 'three', 'four');
    const sick = stage.pods.find((pod) => nodeOf(pod) === 'two')!;
    await stage.setReady(sick, 'False');
    await stage.template('v2');
    await stage.settle();
    assert.deepEqual(stage.pods.filter(isEnding).map(nodeOf), ['two']);
    while (await stage.live());
    assert.deepEqual(new Set(stage.pods.map(imageOf)), new Set(['v2']));
    assert.equal(stage.set.status?.updatedNumberScheduled, 4);
  });

  it('leaves pods alone with OnDelete until somebody deletes them', async () => {
    const stage = await stageWith(testSet({ updateStrategy: { type: 'OnDelete' } }), 'one', 'two');
    await stage.template('v2');
    while (await stage.live());
    assert.deepEqual(stage.pods.map(imageOf), ['v1', 'v1']);
    assert.equal(stage.set.status?.updatedNumberScheduled, 0);
    await stage.write({ type: 'delete', kind: 'Pod', object: stage.pods[0]! });
    while (await stage.live());
    assert.deepEqual(new Set(stage.pods.map(imageOf)), new Set(['v1', 'v2']));
  });

  it('stays within its limits in every update, from any state, and always completes it', async () => {
    const limit = fc.constantFrom<number | string>(0, 1, 2, '50%');
    const given = fc
      .record({ down: limit, up: limit, nodes: fc.integer({ min: 1, max: 5 }), seed: fc.nat() })
      .filter(({ down, up }) => (down === 0) !== (up === 0));
    const run = async ({
      down,
      up,
      nodes,
      seed,
    }: {
      down: number | string;
      up: number | string;
      nodes: number;
      seed: number;
    }) => {
      const names = Array.from({ length: nodes }, (_, i) => `n${i}`);
      const stage = await stageWith(testSet(strategy(down, up)), ...names);
      const random = createSeededRandom(seed);
      const most = (share: number | string): number =>
        typeof share === 'number' ? share : Math.ceil(nodes / 2);
      await stage.template('v2');
      for (let round = 0; round < 100; round++) {
        await stage.settle();
        const serving = stage.pods.filter(
          (pod) => !isEnding(pod) && pod.status?.conditions?.[0]?.status === 'True',
        );
        const served = new Set(serving.map(nodeOf)).size;
        assert.ok(served >= nodes - most(down), `${served} of ${nodes} nodes are served`);
        const staying = stage.pods.filter((pod) => !isEnding(pod)).length;
        assert.ok(staying <= nodes + most(up), `${staying} pods on ${nodes} nodes`);
        // Any pod may be the next that gets on.
        const open = stage.pods.filter((pod) => isEnding(pod) || pod.status?.phase === 'Pending');
        if (open.length === 0) break;
        const next = open[random.integer(open.length)]!;
        if (isEnding(next)) await stage.write({ type: 'delete', kind: 'Pod', object: next });
        else await stage.setReady(next);
      }
      assert.deepEqual(stage.places(), names);
      assert.deepEqual(new Set(stage.pods.map(imageOf)), new Set(['v2']));
    };
    await fc.assert(fc.property(given, run), { numRuns: 40 });
  });

  it('numbers its revisions, and a new set of the same pods takes them over', async () => {
    const stage = await stageWith(testSet({ revisionHistoryLimit: 2 }), 'one');
    const revisions = () =>
      [...stage.objects.view.list('ControllerRevision')].sort((a, b) => a.revision - b.revision);
    await stage.template('v2');
    while (await stage.live());
    await stage.template('v1');
    while (await stage.live());
    assert.deepEqual(
      revisions().map(({ revision }) => revision),
      [2, 3],
    );
    for (const image of ['v3', 'v4', 'v5']) {
      await stage.template(image);
      while (await stage.live());
    }
    assert.deepEqual(
      revisions().map(({ revision }) => revision),
      [4, 5, 6],
    );
    // What `--cascade=orphan` leaves.
    const { pods, set } = stage;
    for (const object of [...pods, ...revisions()]) {
      const kind = 'data' in object ? 'ControllerRevision' : 'Pod';
      const metadata = { ...object.metadata, ownerReferences: [] };
      await stage.write({ type: 'update', kind, object: { ...object, metadata } });
    }
    await stage.write({ type: 'delete', kind: 'DaemonSet', object: set });
    const { resourceVersion: _, ...metadata } = set.metadata!;
    const next = { ...set, metadata: { ...metadata, uid: 'next' } };
    await stage.write({ type: 'create', kind: 'DaemonSet', object: next });
    while (await stage.live());
    assert.deepEqual(
      revisions().map(({ revision }) => revision),
      [4, 5, 6],
    );
    assert.deepEqual(
      stage.pods.map(({ metadata }) => metadata?.uid),
      pods.map(({ metadata }) => metadata?.uid),
    );
  });

  it('writes its revisions with sorted keys, by whose bytes kubectl knows the present one', async () => {
    const stage = await stageWith(testSet(), 'one');
    const [{ data } = { data: undefined }] = stage.objects.view.list('ControllerRevision');
    const template = { ...stage.set.spec!.template, $patch: 'replace' };
    assert.equal(JSON.stringify(data), canonicalJson({ spec: { template } }));
  });

  it('creates its pod on a new machine within a second, on a cordoned one too, and leaves it on a lost one', async () => {
    const cluster = await createCluster(1, ['one', 'two', 'three'], {
      node: (name) => testNode(name, name === 'three' ? { spec: { unschedulable: true } } : {}),
    });
    const nodes = (): readonly string[] => cluster.readyPods().map(nodeOf).sort();
    const two = cluster.eye().objects.view.get('Node', '', 'two')!;
    const gone = cluster.eye().objects.write([{ type: 'delete', kind: 'Node', object: two }]);
    await cluster.until(
      'the node is gone',
      () => cluster.eye().objects.view.get('Node', '', 'two') === undefined,
    );
    await gone;
    await cluster.create('DaemonSet', testSet());
    await cluster.until('pods on both nodes', () => nodes().join() === 'one,three', 5_000);
    await cluster.create('Node', testNode('two'));
    await cluster.until('a pod on the new node', () => nodes().join() === 'one,three,two', 1_000);
    const uids = (): readonly string[] =>
      cluster
        .pods()
        .map(({ metadata }) => metadata!.uid!)
        .sort();
    const before = uids();
    cluster.kill('two');
    await cluster.until('the node is lost', () => nodes().join() === 'one,three', 10_000);
    await cluster.run(10_000);
    assert.deepEqual(uids(), before);
  });
});
