// ReplicaSets: they converge from anywhere, delete what costs least, adopt and release by selector.

import assert from 'node:assert/strict';
import * as fc from 'fast-check';
import type { ReplicaSet } from 'kubernetes-types/apps/v1.d.ts';
import type { Pod } from 'kubernetes-types/core/v1.d.ts';
import { createObjects, type ObjectStore } from '../../../../actors/objects/store/object-store.ts';
import { prepareUpdate } from '../../../../actors/kinds/write-preparation.ts';
import { isPodActive } from '../../../../actors/kinds/pod/pod-status.ts';
import { deletionOrder } from '../../../../actors/zone/replication/replica-set/deletion-order.ts';
import { reconcileReplicas } from '../../../../actors/zone/replication/replica-set/replica-set-controller.ts';
import { podAvailability } from '../../../../actors/zone/replication/replica-set/replica-set-status.ts';
import { createSeededRandom } from '../../../../runtime/index.ts';
import { createMemoryStore } from '../../objects/memory-store.ts';
import { viewOf } from '../../objects/view-of.ts';

const NOW_MS = Date.UTC(2026, 0, 1);

const testSet = (replicas: number): ReplicaSet => ({
  apiVersion: 'apps/v1',
  kind: 'ReplicaSet',
  metadata: { name: 'web', namespace: 'default', uid: 'set-1', generation: 1 },
  spec: {
    replicas,
    selector: { matchLabels: { app: 'web' } },
    template: {
      metadata: { labels: { app: 'web' } },
      spec: { containers: [{ name: 'main', image: 'x' }] },
    },
  },
});

const OWNER = {
  apiVersion: 'apps/v1',
  kind: 'ReplicaSet',
  name: 'web',
  uid: 'set-1',
  controller: true,
};

interface PodShape {
  readonly owned: boolean;
  readonly app: string;
  readonly node: string | undefined;
  readonly phase: 'Pending' | 'Running' | 'Failed';
  readonly ready: boolean;
}

const testPod = (name: string, shape: Partial<PodShape> = {}): Pod => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: {
    name,
    namespace: 'default',
    uid: `uid-${name}`,
    labels: { app: shape.app ?? 'web' },
    creationTimestamp: '2025-12-31T00:00:00Z',
    ...(shape.owned === false ? {} : { ownerReferences: [OWNER] }),
  },
  spec: {
    containers: [{ name: 'main', image: 'x' }],
    ...(shape.node === undefined ? {} : { nodeName: shape.node }),
  },
  status: {
    phase: shape.phase ?? 'Running',
    conditions: [{ type: 'Ready', status: shape.ready === false ? 'False' : 'True' }],
  },
});

/** Reconciles until there is nothing to do; the number of transactions it took. */
async function converge(
  objects: ObjectStore,
  kind: 'ReplicaSet' | 'ReplicationController' = 'ReplicaSet',
): Promise<number> {
  const random = createSeededRandom(objects.view.revision());
  for (let round = 0; round < 50; round++) {
    const plan = reconcileReplicas(objects.view, kind, 'default/web', { nowMs: NOW_MS, random });
    if (plan.writes.length === 0) return round;
    const result = await objects.write(plan.writes);
    if (!result.ok) throw result.error;
  }
  throw new Error('does not converge');
}

const shapes = fc.record({
  owned: fc.boolean(),
  app: fc.constantFrom('web', 'other'),
  node: fc.constantFrom(undefined, 'n1', 'n2'),
  phase: fc.constantFrom('Pending' as const, 'Running' as const, 'Failed' as const),
  ready: fc.boolean(),
});

describe('replication/replica-set', () => {
  it('converges to what it asks for, from any pods that are there', async () => {
    await fc.assert(
      fc.property(fc.nat({ max: 250 }), fc.array(shapes, { maxLength: 20 }), async (n, all) => {
        const objects = createObjects(createMemoryStore());
        await objects.write([{ type: 'create', kind: 'ReplicaSet', object: testSet(n) }]);
        for (const [at, shape] of all.entries()) {
          const object = testPod(`pod-${at}`, shape);
          await objects.write([{ type: 'create', kind: 'Pod', object }]);
        }
        await converge(objects);
        const own = objects.view.listOwnedBy('Pod', 'set-1').filter(isPodActive);
        assert.equal(own.length, n);
        assert.ok(own.every(({ metadata }) => metadata?.labels?.['app'] === 'web'));
        const { status } = objects.view.get('ReplicaSet', 'default', 'web')!;
        assert.equal(status?.replicas, n);
        objects.close();
      }),
      { numRuns: 60 },
    );
  });

  it('adopts orphans that match and lets go of pods that no longer do', async () => {
    const objects = createObjects(createMemoryStore());
    await objects.write([{ type: 'create', kind: 'ReplicaSet', object: testSet(1) }]);
    const orphan = testPod('orphan', { owned: false });
    const stray = testPod('stray', { app: 'other' });
    await objects.write([
      { type: 'create', kind: 'Pod', object: orphan },
      { type: 'create', kind: 'Pod', object: stray },
    ]);
    await converge(objects);
    const owners = (name: string) =>
      objects.view.get('Pod', 'default', name)?.metadata?.ownerReferences ?? [];
    assert.deepEqual(
      owners('orphan').map(({ uid }) => uid),
      ['set-1'],
    );
    assert.deepEqual(owners('stray'), []);
  });

  describe('of a lone writer', () => {
    const labels = {
      app: 'web',
      'skein.dev/compose-project': 'shop',
      'skein.dev/compose-revision': '1',
    };

    /** The number of live pods after a set with three replicas was stored beside these pods, without validation. */
    async function livePodsWith(
      pods: readonly Pod[],
      podLabels: Record<string, string> = labels,
    ): Promise<number> {
      const set = testSet(3);
      set.spec!.template = {
        metadata: { labels },
        spec: {
          containers: [
            { name: 'db', image: 'postgres', volumeMounts: [{ name: 'data', mountPath: '/data' }] },
          ],
          volumes: [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }],
        },
      };
      const objects = createObjects(createMemoryStore());
      await objects.write([{ type: 'create', kind: 'ReplicaSet', object: set }]);
      for (const pod of pods) {
        const object = { ...pod, metadata: { ...pod.metadata, labels: podLabels } };
        await objects.write([{ type: 'create', kind: 'Pod', object }]);
      }
      await converge(objects);
      return objects.view.list('Pod', 'default').filter(isPodActive).length;
    }

    it('creates one pod, however many it asks for', async () => {
      assert.equal(await livePodsWith([]), 1);
      assert.equal(await livePodsWith([testPod('failed', { phase: 'Failed', owned: false })]), 1);
    });

    it('creates none beside the pod of another set', async () => {
      const other = testPod('other');
      other.metadata!.ownerReferences = [{ ...OWNER, name: 'old', uid: 'set-0' }];
      assert.equal(await livePodsWith([other]), 1);
    });

    it('waits for a pod of `compose run` only if that runs the server', async () => {
      const { 'skein.dev/compose-revision': _, ...oneOffLabels } = labels;
      const beside = (command: string): Promise<number> => {
        const pod = testPod('once');
        pod.metadata!.ownerReferences = [{ ...OWNER, name: 'none', uid: 'none' }];
        pod.spec!.containers = [{ name: 'db', image: 'postgres', args: [command] }];
        return livePodsWith([pod], oneOffLabels);
      };
      assert.deepEqual([await beside('postgres'), await beside('psql')], [1, 2]);
    });

    it('stops none that run already', async () => {
      assert.equal(await livePodsWith([testPod('a'), testPod('b')]), 2);
    });
  });

  it('makes no pods that it would not select', async () => {
    const objects = createObjects(createMemoryStore());
    const set = testSet(3);
    const template = { ...set.spec!.template!, metadata: { labels: { app: 'other' } } };
    const object = { ...set, spec: { ...set.spec!, template } };
    await objects.write([{ type: 'create', kind: 'ReplicaSet', object }]);
    assert.equal(await converge(objects), 0);
  });

  it('names its pods after itself and owns them', async () => {
    const objects = createObjects(createMemoryStore());
    await objects.write([{ type: 'create', kind: 'ReplicaSet', object: testSet(3) }]);
    await converge(objects);
    for (const { metadata } of objects.view.list('Pod')) {
      assert.match(metadata?.name ?? '', /^web-[bcdfghjklmnpqrstvwxz2456789]{5}$/);
      assert.equal(metadata?.ownerReferences?.[0]?.uid, 'set-1');
      assert.equal(metadata?.ownerReferences?.[0]?.controller, true);
    }
  });

  it('makes pods as the API stores them, so that they can be labelled', async () => {
    const objects = createObjects(createMemoryStore());
    const set = testSet(1);
    const resources = { limits: { cpu: '1', memory: '1Gi' } };
    set.spec!.template!.spec!.containers[0]!.resources = resources;
    await objects.write([{ type: 'create', kind: 'ReplicaSet', object: set }]);
    await converge(objects);
    const [made] = objects.view.list('Pod');
    assert.ok(made);
    assert.equal(made.status?.qosClass, 'Guaranteed');
    assert.equal(made.spec?.enableServiceLinks, true);
    const requests = resources.limits;
    assert.deepEqual(made.spec?.containers[0]?.resources, { ...resources, requests });
    const labels = { ...made.metadata?.labels, a: 'b' };
    const labelled = prepareUpdate('Pod', made, {
      ...made,
      metadata: { ...made.metadata, labels },
    });
    assert.ok(labelled.ok, labelled.ok ? '' : labelled.message);
    assert.equal(labelled.object.metadata?.generation, 1);
  });

  it('deletes first what is unscheduled, then pending, then not ready, then cheap, crowded, young', () => {
    const pods: readonly Pod[] = [
      testPod('g-old', { node: 'n1' }),
      {
        ...testPod('f-young', { node: 'n1' }),
        metadata: { ...testPod('f-young').metadata, creationTimestamp: '2026-01-01T00:00:00Z' },
      },
      {
        ...testPod('d-cheap', { node: 'n1' }),
        metadata: {
          ...testPod('d-cheap').metadata,
          annotations: { 'controller.kubernetes.io/pod-deletion-cost': '-5' },
        },
      },
      testPod('c-unready', { node: 'n1', ready: false }),
      testPod('b-pending', { node: 'n1', phase: 'Pending', ready: false }),
      testPod('a-unscheduled', { phase: 'Pending', ready: false }),
      testPod('h-alone', { node: 'n2' }),
    ];
    const names = deletionOrder(pods).map(({ metadata }) => metadata?.name?.slice(0, 1));
    assert.deepEqual(names, ['a', 'b', 'c', 'd', 'f', 'g', 'h']);
  });

  it('waits for a pod to be ready for minReadySeconds', () => {
    const pod = testPod('a');
    const ready = { type: 'Ready', status: 'True', lastTransitionTime: '2025-12-31T23:59:55Z' };
    const since = { ...pod, status: { ...pod.status, conditions: [ready] } };
    assert.deepEqual(podAvailability(since, 5, NOW_MS), { isAvailable: true });
    assert.deepEqual(podAvailability(since, 8, NOW_MS), { isAvailable: false, inMs: 3_000 });
    assert.deepEqual(podAvailability(testPod('b', { ready: false }), 0, NOW_MS), {
      isAvailable: false,
    });
  });

  it('says in its status why the namespace admits no more pods, until it does', async () => {
    const objects = createObjects(createMemoryStore());
    const quota = { metadata: { name: 'few', namespace: 'default', uid: 'few' } };
    const limited = (pods: string) => ({
      ...(objects.view.get('ResourceQuota', 'default', 'few') ?? quota),
      spec: { hard: { pods } },
      status: { hard: { pods }, used: { pods: '0' } },
    });
    await objects.write([
      { type: 'create', kind: 'ReplicaSet', object: testSet(2) },
      { type: 'create', kind: 'ResourceQuota', object: limited('1') },
    ]);
    await converge(objects);
    const status = () => objects.view.get('ReplicaSet', 'default', 'web')?.status;
    const [failure] = status()!.conditions!;
    assert.deepEqual(
      [failure?.type, failure?.status, failure?.reason],
      ['ReplicaFailure', 'True', 'FailedCreate'],
    );
    assert.match(failure!.message!, /^pods "web-\S+" is forbidden: exceeded quota: few/);
    await objects.write([{ type: 'update', kind: 'ResourceQuota', object: limited('5') }]);
    await converge(objects);
    assert.deepEqual([status()?.replicas, status()?.conditions], [2, undefined]);
  });

  it('does the same for a ReplicationController, under its own kind', async () => {
    const objects = createObjects(createMemoryStore());
    const { spec, metadata } = testSet(2);
    const object = { metadata: metadata!, spec: { ...spec!, selector: { app: 'web' } } };
    await objects.write([
      { type: 'create', kind: 'ReplicationController', object },
      { type: 'create', kind: 'Pod', object: testPod('orphan', { owned: false }) },
    ]);
    await converge(objects, 'ReplicationController');
    const pods = objects.view.listOwnedBy('Pod', 'set-1');
    assert.deepEqual(
      pods.map((pod) => {
        const { apiVersion, kind } = pod.metadata.ownerReferences![0]!;
        return `${apiVersion} ${kind}`;
      }),
      ['v1 ReplicationController', 'v1 ReplicationController'],
    );
    const found = objects.view.get('ReplicationController', 'default', 'web')!;
    assert.deepEqual(found.spec?.selector, { app: 'web' });
    assert.deepEqual([found.status?.replicas, found.status?.readyReplicas], [2, 1]);
  });
});

describe('the replacement of a terminating pod', () => {
  for (const [type, nodeStatus, waits] of [
    ['Recreate', 'True', true],
    ['Recreate', 'Unknown', false],
    ['RollingUpdate', 'True', false],
  ] as const) {
    it(`${waits ? 'waits' : 'starts at once'} with ${type}, if its node's readiness is ${nodeStatus}`, () => {
      const [set, pod] = [testSet(1), testPod('old', { node: 'm1' })];
      const deployment = { name: 'web', namespace: 'default', uid: 'deployment-1' };
      const ownerReferences = [{ ...OWNER, kind: 'Deployment', uid: deployment.uid }];
      const view = viewOf([
        {
          kind: 'Deployment',
          object: { metadata: deployment, spec: { ...set.spec, strategy: { type } } },
        },
        { kind: 'ReplicaSet', object: { ...set, metadata: { ...set.metadata, ownerReferences } } },
        {
          kind: 'Node',
          object: {
            metadata: { name: 'm1' },
            status: { conditions: [{ type: 'Ready', status: nodeStatus }] },
          },
        },
        {
          kind: 'Pod',
          object: {
            ...pod,
            metadata: { ...pod.metadata, deletionTimestamp: '2026-01-01T00:00:10Z' },
          },
        },
      ]);
      const moment = { nowMs: NOW_MS, random: createSeededRandom(1) };
      const { writes } = reconcileReplicas(view, 'ReplicaSet', 'default/web', moment);
      assert.equal(
        writes.some((write) => write.type === 'create'),
        !waits,
      );
    });
  }
});
