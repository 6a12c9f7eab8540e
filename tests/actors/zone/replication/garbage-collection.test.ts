// Garbage collection: objects that are deleted after their owner, their namespace, their one-hour lifetime or their
// node.

import assert from 'node:assert/strict';
import type { Pod, Toleration } from 'kubernetes-types/core/v1.d.ts';
import { allocationKey } from '../../../../actors/objects/scheduling/allocation.ts';
import { reconcileNamespace } from '../../../../actors/zone/replication/garbage-collection/namespace-collector.ts';
import { evictionDueMs } from '../../../../actors/zone/replication/node-lifecycle/tolerance.ts';
import {
  evaluateNode,
  lostNode,
  returnedNode,
} from '../../../../actors/zone/replication/node-lifecycle/node-health.ts';
import { reconcileFinished } from '../../../../actors/zone/replication/garbage-collection/finished-pod-collector.ts';
import { reconcileOwnership } from '../../../../actors/zone/replication/garbage-collection/owner-collector.ts';
import { reconcileSigningRequest } from '../../../../actors/zone/replication/garbage-collection/signing-request-collector.ts';
import type { ObjectView } from '../../../../actors/objects/objects.ts';
import { createSeededRandom } from '../../../../runtime/index.ts';
import { createObjects } from '../../../../actors/objects/store/object-store.ts';
import { createMemoryStore } from '../../objects/memory-store.ts';
import { viewOf } from '../../objects/view-of.ts';
import { createCluster, testDeployment, testNode, type Cluster } from './cluster.ts';
import { asStored } from '../../../stored-objects.ts';

const NAMES = ['one', 'two'];
const ENDING = '2026-01-01T00:00:00Z';

async function withWeb(seed: number): Promise<Cluster> {
  const cluster = await createCluster(seed, NAMES);
  await cluster.create('Deployment', testDeployment('web', 2));
  await cluster.until('ready', () => cluster.readyPods().length === 2);
  return cluster;
}

/** As the API server does for a DELETE with this propagation policy. */
const endWith = (finalizer: string) => (cluster: Cluster) =>
  cluster.change('Deployment', 'web', (deployment) => ({
    ...deployment,
    metadata: { ...deployment.metadata, deletionTimestamp: ENDING, finalizers: [finalizer] },
  }));

describe('a request for a certificate', () => {
  const nowMs = Date.parse('2026-02-02T00:00:00Z');
  const moment = { nowMs, random: createSeededRandom(1) };
  const made = (hoursAgo: number): string => new Date(nowMs - hoursAgo * 3_600_000).toISOString();
  const planFor = (object: object) =>
    reconcileSigningRequest({ get: () => object } as unknown as ObjectView, 'x', moment);

  it('is deleted an hour after it was answered, or after a day without an answer', () => {
    const asked = { metadata: { name: 'x', creationTimestamp: made(23) } };
    const approved = { type: 'Approved', lastUpdateTime: made(0.5) };
    const answered = { ...asked, status: { certificate: 'x', conditions: [approved] } };
    assert.deepEqual(planFor(asked), { writes: [], requeueAfterMs: 3_600_000 });
    assert.deepEqual(planFor(answered), { writes: [], requeueAfterMs: 1_800_000 });
    const old = { ...approved, lastUpdateTime: made(2) };
    const isOver = { ...asked, status: { certificate: 'x', conditions: [old] } };
    assert.equal(planFor(isOver).writes.length, 1);
    assert.equal(planFor({ metadata: { creationTimestamp: made(25) } }).writes.length, 1);
  });
});

describe('replication/garbage-collection', () => {
  it('deletes dependents before their owner in the foreground', async () => {
    const cluster = await withWeb(1);
    const kinds: string[] = [];
    cluster.eye().objects.view.watch(['Deployment', 'ReplicaSet', 'Pod'], (change) => {
      if (change.object === undefined) kinds.push(change.kind);
    });
    await endWith('foregroundDeletion')(cluster);
    await cluster.until('all are gone', () => kinds.length === 4);
    assert.deepEqual(kinds, ['Pod', 'Pod', 'ReplicaSet', 'Deployment']);
  });

  it('leaves dependents behind when they are to be orphaned', async () => {
    const cluster = await withWeb(2);
    await endWith('orphan')(cluster);
    const { view } = cluster.eye().objects;
    await cluster.until('it is gone', () => view.get('Deployment', 'default', 'web') === undefined);
    await cluster.run(1_000);
    const [set] = view.list('ReplicaSet');
    assert.deepEqual(set?.metadata?.ownerReferences, []);
    assert.equal(cluster.readyPods().length, 2);
  });

  it('deletes settings with the last of their owners, whoever controls them', async () => {
    const cluster = await withWeb(6);
    const { view } = cluster.eye().objects;
    const uid = view.get('Deployment', 'default', 'web')!.metadata.uid;
    const owner = { apiVersion: 'apps/v1', kind: 'Deployment', name: 'web', uid };
    // Of a kind that only shares its name with one known here.
    const unknown = { apiVersion: 'example.com/v1', kind: 'Service', name: 'tom', uid: 'cat-1' };
    const make = (name: string, ...ownerReferences: readonly object[]) =>
      cluster.create('ConfigMap', {
        metadata: { name, namespace: 'default', uid: `map-${name}`, ownerReferences },
      } as never);
    await make('owned', owner);
    await make('shared', owner, unknown);
    await make('free');
    await cluster.change('Deployment', 'web', (deployment) => ({
      ...deployment,
      metadata: { ...deployment.metadata, deletionTimestamp: ENDING, finalizers: ['orphan'] },
    }));
    await cluster.until('it is gone', () => view.get('Deployment', 'default', 'web') === undefined);
    await cluster.run(1_000);
    const names = view.list('ConfigMap').map(({ metadata }) => metadata?.name);
    assert.deepEqual(names, ['free', 'owned', 'shared']);
    const left = view.get('ConfigMap', 'default', 'shared')?.metadata?.ownerReferences;
    assert.deepEqual(
      left?.map(({ uid }) => uid),
      ['cat-1'],
    );
    await make('late', owner);
    await cluster.until('it is gone', () => view.get('ConfigMap', 'default', 'late') === undefined);
    await make('late-shared', owner, unknown);
    await cluster.run(1_000);
    assert.deepEqual(view.get('ConfigMap', 'default', 'late-shared')?.metadata?.ownerReferences, [
      unknown,
    ]);
  });

  it('leaves the objects of a namespace that is not being deleted', () => {
    const view = viewOf([
      { kind: 'Namespace', object: { metadata: { name: 'shop' } } },
      { kind: 'ConfigMap', object: { metadata: { namespace: 'shop', name: 'settings' } } },
    ]);
    const moment = { nowMs: 0, random: createSeededRandom(1) };
    assert.deepEqual(reconcileNamespace(view, 'shop', moment).writes, []);
  });

  it('keeps in the foreground what somebody else owns as well', async () => {
    const objects = createObjects(createMemoryStore());
    const owner = (name: string) => ({
      apiVersion: 'v1',
      kind: 'ConfigMap',
      name,
      uid: name,
      blockOwnerDeletion: true,
    });
    const make = async (name: string, more: object): Promise<void> => {
      const object = { metadata: { name, namespace: 'default', uid: name, ...more } };
      const made = await objects.write([{ type: 'create', kind: 'ConfigMap', object }]);
      assert.ok(made.ok);
    };
    await make('stays', {});
    await make('ends', { deletionTimestamp: ENDING, finalizers: ['foregroundDeletion'] });
    await make('alone', { ownerReferences: [owner('ends')] });
    await make('shared', { ownerReferences: [owner('stays'), owner('ends')] });
    const moment = { nowMs: Date.parse(ENDING), random: createSeededRandom(1) };
    for (const name of ['ends', 'alone', 'ends', 'alone', 'ends']) {
      const { writes } = reconcileOwnership(objects.view, `ConfigMap/default/${name}`, moment);
      if (writes.length > 0) assert.ok((await objects.write(writes)).ok);
    }
    const left = objects.view.list('ConfigMap');
    assert.deepEqual(
      left.map(({ metadata }) => [
        metadata?.name,
        metadata?.ownerReferences?.map(({ uid }) => uid),
      ]),
      [
        ['shared', ['stays']],
        ['stays', undefined],
      ],
    );
  });

  it('empties a namespace that is being deleted and then deletes it', async () => {
    const cluster = await createCluster(3, NAMES);
    const metadata = { name: 'default', uid: 'namespace-default' };
    const object = { metadata, spec: { finalizers: ['kubernetes'] } };
    await cluster.create('Namespace', object);
    await cluster.create('Deployment', testDeployment('web', 2));
    await cluster.create('Secret', {
      metadata: { name: 'pass', namespace: 'default', uid: 's-1' },
    });
    await cluster.until('ready', () => cluster.readyPods().length === 2);
    await cluster.change('Namespace', 'default', (namespace) => ({
      ...namespace,
      metadata: { ...namespace.metadata, deletionTimestamp: ENDING },
    }));
    const { view } = cluster.eye().objects;
    await cluster.until('it is gone', () => view.get('Namespace', '', 'default') === undefined);
    assert.equal(cluster.pods().length, 0);
    assert.equal(view.list('Deployment').length, 0);
    assert.equal(view.list('Secret').length, 0);
    // What is said of nodes is in this namespace too, and said again afterwards: none of these here.
    assert.equal(view.list('Event').filter(({ type }) => type === 'Warning').length, 0);
  });

  it('terminates the pods of such a namespace first, waits for finalizers, and reports that', async () => {
    const cluster = await createCluster(8, NAMES);
    const { view } = cluster.eye().objects;
    const metadata = { name: 'default', uid: 'namespace-default' };
    await cluster.create('Namespace', { metadata, spec: { finalizers: ['kubernetes'] } });
    await cluster.create('Deployment', testDeployment('web', 2));
    const kept = (name: string) => ({
      name,
      namespace: 'default',
      uid: `kept-${name}`,
      finalizers: ['example.com/backup'],
    });
    await cluster.create('ConfigMap', { metadata: kept('settings') });
    await cluster.create('Pod', { metadata: kept('held'), spec: { containers: [] } });
    await cluster.create('Pod', {
      metadata: kept('waits'),
      spec: { containers: [], nodeSelector: { is: 'nowhere' } },
    });
    const bound = () => view.get('Pod', 'default', 'held')?.spec?.nodeName;
    await cluster.until('all run', () => cluster.readyPods().length === 3 && bound() !== undefined);
    await cluster.change('Namespace', 'default', (namespace) => ({
      ...namespace,
      metadata: { ...namespace.metadata, deletionTimestamp: ENDING },
    }));
    const said = (type: string) =>
      view
        .get('Namespace', '', 'default')
        ?.status?.conditions?.find((condition) => condition.type === type);
    const remaining = () => said('NamespaceContentRemaining')?.message ?? '';
    await cluster.until('two are left', () => remaining().includes('pods. has 2 resource'));
    assert.match(remaining(), /^Some resources are remaining: .*configmaps\. has 2 /);
    const finalizers = said('NamespaceFinalizersRemaining');
    assert.equal(finalizers?.status, 'True');
    assert.equal(finalizers?.reason, 'SomeFinalizerRemain');
    assert.equal(
      finalizers?.message,
      'Some finalizers are remaining: example.com/backup in 3 resource instances',
    );
    assert.equal(said('NamespaceDeletionDiscoveryFailure')?.reason, 'ResourcesDiscovered');
    // What has pods stays until they have ended, and makes no others.
    assert.equal(view.list('Deployment').length, 1);
    assert.deepEqual(
      cluster.pods().map(({ metadata: own }) => own?.deletionGracePeriodSeconds),
      [0, 0],
    );
    const revision = cluster.memory.view.revision();
    await cluster.run(30_000);
    assert.equal(cluster.memory.view.revision(), revision, 'who waits writes nothing');
    const letGo = <T extends object>(object: T): T => ({
      ...object,
      metadata: { ...(object as { metadata?: object }).metadata, finalizers: [] },
    });
    /** As the API server does when the last finalizer of a deleted object is removed. */
    for (const name of ['held', 'waits']) {
      const object = view.get('Pod', 'default', name)!;
      void cluster.eye().objects.write([{ type: 'delete', kind: 'Pod', object }]);
    }
    await cluster.until('only the settings are left', () =>
      remaining().endsWith('remaining: configmaps. has 1 resource instances'),
    );
    await cluster.change('ConfigMap', 'settings', letGo);
    await cluster.until('it is gone', () => view.get('Namespace', '', 'default') === undefined);
  });

  it('keeps a pod with a finalizer when its node is lost, but releases its resources', async () => {
    const cluster = await createCluster(9, NAMES);
    const { view } = cluster.eye().objects;
    const finalizers = ['example.com/backup'];
    await cluster.create('Pod', {
      metadata: { name: 'held', namespace: 'default', uid: 'held', finalizers },
      spec: { containers: [], nodeSelector: {}, nodeName: 'two' },
    });
    await cluster.until('it runs', () => cluster.readyPods().length === 1);
    cluster.kill('two');
    const pod = () => view.get('Pod', 'default', 'held');
    await cluster.until(
      'its end is known',
      () => pod()?.metadata?.deletionGracePeriodSeconds === 0,
      310_000,
    );
    assert.deepEqual(pod()?.metadata?.finalizers, finalizers);
    await cluster.run(20_000);
    assert.notEqual(pod(), undefined);
    assert.equal(cluster.memory.view.get(allocationKey('two')), undefined);
  });

  it('forgets events an hour after they were last seen', async () => {
    const cluster = await withWeb(4);
    const events = () => cluster.eye().objects.view.list('Event').length;
    assert.ok(events() > 0);
    await cluster.run(3_500_000);
    assert.ok(events() > 0);
    await cluster.run(250_000);
    assert.equal(events(), 0);
  });

  it('ends the pods of a node that was deleted', async () => {
    const cluster = await withWeb(5);
    cluster.peers[1]!.simulated.crash();
    const object = cluster.eye().objects.view.get('Node', '', 'two')!;
    void cluster.eye().objects.write([{ type: 'delete', kind: 'Node', object }]);
    const elsewhere = () => cluster.readyPods().filter(({ spec }) => spec?.nodeName === 'one');
    await cluster.until('both run on the other', () => elsewhere().length === 2);
    assert.equal(cluster.pods().length, 2);
  });

  it('finishes for a dead node the deletions that were asked of it', async () => {
    const cluster = await withWeb(6);
    cluster.peers[1]!.simulated.crash();
    await cluster.change('Deployment', 'web', (deployment) => ({
      ...deployment,
      spec: { ...deployment.spec!, replicas: 0 },
    }));
    // Its duties move to the other peer only when their leases have ended.
    await cluster.run(8_000);
    assert.equal(cluster.pods().length, 1);
    cluster.setMember('two', 'dead');
    await cluster.until('none is left', () => cluster.pods().length === 0, 1_000);
  });

  it('keeps the newest of finished pods', async () => {
    const store = createMemoryStore();
    const objects = createObjects(store);
    for (let at = 0; at < 5; at++) {
      const metadata = {
        name: `job-${at}`,
        namespace: 'default',
        uid: `uid-${at}`,
        creationTimestamp: `2026-01-01T00:00:0${at}Z`,
      };
      const object: Pod = { metadata, status: { phase: 'Succeeded' } };
      await objects.write([{ type: 'create', kind: 'Pod', object }]);
    }
    for (;;) {
      const { writes } = reconcileFinished(objects.view, store.view, 2);
      if (writes.length === 0) break;
      assert.ok((await objects.write(writes)).ok);
    }
    const names = objects.view.list('Pod').map(({ metadata }) => metadata?.name);
    assert.deepEqual(names, ['job-3', 'job-4']);
  });
});

describe('replication/node-lifecycle', () => {
  const nowMs = Date.parse('2026-01-01T00:01:00Z');
  const unreachable = { key: 'node.kubernetes.io/unreachable', effect: 'NoExecute' };
  const taint = { ...unreachable, timeAdded: '2026-01-01T00:00:00Z' };
  const due = (...tolerations: Toleration[]): number =>
    evictionDueMs(asStored({ spec: { containers: [], tolerations } }), [taint], nowMs);

  it('tolerates a taint for the shortest tolerationSeconds, and not at all without a toleration', () => {
    const addedMs = Date.parse(taint.timeAdded);
    assert.equal(due(), addedMs);
    assert.equal(due({ operator: 'Exists' }), Infinity);
    assert.equal(
      due({ key: unreachable.key, operator: 'Exists', tolerationSeconds: 300 }),
      addedMs + 300_000,
    );
    assert.equal(
      due({ operator: 'Exists' }, { operator: 'Exists', tolerationSeconds: 5 }),
      addedMs + 5_000,
    );
    assert.equal(due({ operator: 'Exists', effect: 'NoSchedule' }), addedMs);
  });

  it('acts on confirmed failures, never on suspicion', () => {
    const ready = testNode('n');
    const lost = lostNode(ready, nowMs, true);
    assert.equal(evaluateNode(ready, 'dead'), 'lose');
    assert.equal(evaluateNode(ready, 'left'), 'lose');
    assert.equal(evaluateNode(ready, 'unknown'), 'lose');
    assert.equal(evaluateNode(ready, 'suspect'), 'leave');
    assert.equal(evaluateNode(ready, 'alive'), 'leave');
    assert.equal(evaluateNode(lost, 'dead'), 'leave');
    assert.equal(evaluateNode(lost, 'suspect'), 'leave');
    assert.equal(evaluateNode(lost, 'alive'), 'return');
  });

  it('takes back what it wrote and nothing else', () => {
    const taints = [{ key: 'mine', effect: 'NoSchedule' }];
    const node = testNode('n', { spec: { taints, unschedulable: true } });
    const back = returnedNode(lostNode(node, nowMs, true), nowMs + 1_000);
    assert.deepEqual(back.spec, node.spec);
    assert.equal(back.status?.conditions?.[0]?.status, 'True');
  });
});
