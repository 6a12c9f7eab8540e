// StatefulSets: stable ordinals and names, ordering, partitioned updates, revisions, and claims and their retention.

import assert from 'node:assert/strict';
import { OPERATIONS_LIMIT } from '../../../../consensus/store/transaction.ts';
import * as fc from 'fast-check';
import type { StatefulSet, StatefulSetSpec } from 'kubernetes-types/apps/v1.d.ts';
import type { Pod } from 'kubernetes-types/core/v1.d.ts';
import { createObjects, type ObjectStore } from '../../../../actors/objects/store/object-store.ts';
import { isSingleWriter, SINGLE_WRITER } from '../../../../actors/kinds/pod/single-writer.ts';
import { reconcileOwnership } from '../../../../actors/zone/replication/garbage-collection/owner-collector.ts';
import {
  nextStep,
  type MemberState,
  type SetShape,
} from '../../../../actors/zone/replication/stateful-set/set-step.ts';
import { reconcileStatefulSet } from '../../../../actors/zone/replication/stateful-set/stateful-set-controller.ts';
import { createSeededRandom } from '../../../../runtime/index.ts';
import { createMemoryStore } from '../../objects/memory-store.ts';

const NOW_MS = Date.UTC(2026, 0, 1);

const testSet = (spec: Partial<StatefulSetSpec> = {}, image = 'v1'): StatefulSet => ({
  apiVersion: 'apps/v1',
  kind: 'StatefulSet',
  metadata: { name: 'web', namespace: 'default', uid: 'set-1', generation: 1 },
  spec: {
    replicas: 3,
    serviceName: 'web',
    selector: { matchLabels: { app: 'web' } },
    template: {
      metadata: { labels: { app: 'web' } },
      spec: { containers: [{ name: 'main', image }] },
    },
    ...spec,
  },
});

/** A zone with one set, whose pods do what the test says. */
class Stage {
  readonly objects: ObjectStore = createObjects(createMemoryStore());
  readonly random = createSeededRandom(1);
  nowMs = NOW_MS;

  async write(...writes: Parameters<ObjectStore['write']>[0]): Promise<void> {
    const result = await this.objects.write(writes);
    if (!result.ok) throw result.error;
  }
  get set(): StatefulSet {
    return this.objects.view.get('StatefulSet', 'default', 'web')!;
  }
  pod(ordinal: number): Pod | undefined {
    return this.objects.view.get('Pod', 'default', `web-${ordinal}`);
  }
  names(): readonly string[] {
    return this.objects.view.list('Pod').map(({ metadata }) => metadata.name);
  }
  claims(): readonly string[] {
    return this.objects.view
      .list('PersistentVolumeClaim')
      .map(({ metadata }) => `${metadata.name} ${metadata.ownerReferences?.[0]?.kind ?? 'free'}`);
  }
  async change(spec: Partial<StatefulSetSpec>): Promise<void> {
    const { set } = this;
    const generation = (set.metadata?.generation ?? 0) + 1;
    const metadata = { ...set.metadata, generation };
    const object = { ...set, metadata, spec: { ...set.spec!, ...spec } };
    await this.write({ type: 'update', kind: 'StatefulSet', object });
  }
  async template(image: string): Promise<void> {
    await this.change({ template: testSet({}, image).spec!.template });
  }
  /** Decides until there is nothing to do; the number of transactions it took. */
  async settle(): Promise<number> {
    for (let round = 0; round < 50; round++) {
      const { nowMs, random } = this;
      const plan = reconcileStatefulSet(this.objects.view, 'default/web', { nowMs, random });
      if (plan.writes.length === 0) return round;
      const operations = plan.writes.length + (plan.notes ?? []).length;
      assert.ok(
        operations < OPERATIONS_LIMIT,
        `${operations} operations, and the lock, in one transaction`,
      );
      await this.write(...plan.writes);
    }
    throw new Error('does not converge');
  }
  async setReady(ordinal: number, status = 'True'): Promise<void> {
    const pod = this.pod(ordinal)!;
    const lastTransitionTime = new Date(this.nowMs).toISOString();
    const object: Pod = {
      ...pod,
      spec: { ...pod.spec!, nodeName: 'n1' },
      status: {
        phase: 'Running',
        startTime: pod.status?.startTime ?? lastTransitionTime,
        conditions: [{ type: 'Ready', status, lastTransitionTime }],
      },
    };
    await this.write({ type: 'update', kind: 'Pod', object });
  }
  /** Ends what was asked to, and makes ready what is new, until all stays; names of those that ended, in order. */
  async live(): Promise<readonly string[]> {
    const ended: string[] = [];
    for (let round = 0; round < 100; round++) {
      await this.settle();
      const pods = this.objects.view.list('Pod');
      const going = pods.find(({ metadata }) => metadata?.deletionTimestamp !== undefined);
      const fresh = pods.find(({ status }) => status?.phase === 'Pending');
      if (going !== undefined) {
        ended.push(going.metadata.name);
        await this.write({ type: 'delete', kind: 'Pod', object: going });
      } else if (fresh === undefined) return ended;
      else await this.setReady(Number(fresh.metadata.name.split('-')[1]));
    }
    throw new Error('never rests');
  }
}

async function stageWith(spec: Partial<StatefulSetSpec> = {}): Promise<Stage> {
  const stage = new Stage();
  await stage.write({ type: 'create', kind: 'StatefulSet', object: testSet(spec) });
  return stage;
}

const imageOf = (pod: Pod | undefined): string | undefined => pod?.spec?.containers[0]?.image;

describe('replication/stateful-set', () => {
  it('makes pods one after the other, each once the one before it is ready', async () => {
    const stage = await stageWith();
    await stage.settle();
    assert.deepEqual(stage.names(), ['web-0']);
    await stage.setReady(0);
    await stage.settle();
    assert.deepEqual(stage.names(), ['web-0', 'web-1']);
    await stage.live();
    assert.deepEqual(stage.names(), ['web-0', 'web-1', 'web-2']);
    const { metadata, spec } = stage.pod(1)!;
    assert.equal(metadata?.labels?.['apps.kubernetes.io/pod-index'], '1');
    assert.equal(metadata?.labels?.['statefulset.kubernetes.io/pod-name'], 'web-1');
    assert.deepEqual([spec?.hostname, spec?.subdomain], ['web-1', 'web']);
    const { replicas, readyReplicas, currentReplicas, currentRevision, updateRevision } =
      stage.set.status!;
    assert.deepEqual([replicas, readyReplicas, currentReplicas], [3, 3, 3]);
    assert.equal(currentRevision, updateRevision);
  });

  it('marks its pods as single writers, unless the template says that they may overlap', async () => {
    const stage = await stageWith({ replicas: 1 });
    await stage.settle();
    assert.equal(stage.pod(0)?.metadata?.annotations?.[SINGLE_WRITER], 'true');
    const { template } = testSet().spec!;
    const annotations = { [SINGLE_WRITER]: 'false' };
    const other = await stageWith({
      template: { ...template, metadata: { ...template.metadata, annotations } },
    });
    await other.settle();
    assert.equal(isSingleWriter(other.pod(0)!), false);
  });

  it('waits for minReadySeconds, and starts where ordinals say', async () => {
    const stage = await stageWith({ minReadySeconds: 10, ordinals: { start: 5 } });
    await stage.settle();
    await stage.setReady(5);
    await stage.settle();
    assert.deepEqual(stage.names(), ['web-5']);
    stage.nowMs += 10_000;
    await stage.settle();
    assert.deepEqual(stage.names(), ['web-5', 'web-6']);
  });

  it('makes all at once in parallel', async () => {
    const stage = await stageWith({ podManagementPolicy: 'Parallel' });
    assert.equal(await stage.settle(), 1);
    assert.equal(stage.names().length, 3);
  });

  it('makes more pods and claims than one transaction takes', async () => {
    const claim = {
      metadata: { name: 'data' },
      spec: {
        accessModes: ['ReadWriteOnce' as const],
        resources: { requests: { storage: '1Gi' } },
      },
    };
    const stage = await stageWith({
      podManagementPolicy: 'Parallel',
      replicas: 100,
      volumeClaimTemplates: [claim],
    });
    await stage.settle();
    assert.equal(stage.names().length, 100);
    assert.equal(stage.objects.view.list('PersistentVolumeClaim').length, 100);
  });

  it('does not replace a pod whose name is still taken', async () => {
    const stage = await stageWith({ replicas: 1 });
    await stage.live();
    const pod = stage.pod(0)!;
    const metadata = { ...pod.metadata, deletionTimestamp: '2026-01-01T00:00:30Z' };
    await stage.write({ type: 'update', kind: 'Pod', object: { ...pod, metadata } });
    await stage.settle();
    assert.equal(stage.pod(0)?.metadata?.uid, pod.metadata?.uid);
    await stage.write({ type: 'delete', kind: 'Pod', object: stage.pod(0)! });
    await stage.settle();
    assert.notEqual(stage.pod(0)?.metadata?.uid, pod.metadata?.uid);
  });

  it('updates from the highest number down to the partition, one at a time', async () => {
    const stage = await stageWith();
    await stage.live();
    await stage.change({
      updateStrategy: { type: 'RollingUpdate', rollingUpdate: { partition: 1 } },
    });
    await stage.template('v2');
    assert.deepEqual(await stage.live(), ['web-2', 'web-1']);
    assert.deepEqual(
      [0, 1, 2].map((i) => imageOf(stage.pod(i))),
      ['v1', 'v2', 'v2'],
    );
    const { currentReplicas, updatedReplicas, currentRevision, updateRevision } = stage.set.status!;
    assert.deepEqual([currentReplicas, updatedReplicas], [1, 2]);
    assert.notEqual(currentRevision, updateRevision);
    // A pod that is recreated below the partition keeps the old revision.
    await stage.write({ type: 'delete', kind: 'Pod', object: stage.pod(0)! });
    await stage.live();
    assert.equal(imageOf(stage.pod(0)), 'v1');
    await stage.change({
      updateStrategy: { type: 'RollingUpdate', rollingUpdate: { partition: 0 } },
    });
    assert.deepEqual(await stage.live(), ['web-0']);
    assert.equal(stage.set.status?.currentRevision, updateRevision);
  });

  it('replaces pods whose template was broken when it is repaired, though they never get ready', async () => {
    const stage = await stageWith({ replicas: 2 });
    await stage.live();
    await stage.template('broken');
    await stage.settle();
    await stage.write({ type: 'delete', kind: 'Pod', object: stage.pod(1)! });
    await stage.settle();
    await stage.setReady(1, 'False');
    await stage.template('v3');
    assert.deepEqual(await stage.live(), ['web-1', 'web-0']);
    assert.deepEqual(
      [0, 1].map((i) => imageOf(stage.pod(i))),
      ['v3', 'v3'],
    );
  });

  it('repairs a set whose first template was broken', async () => {
    const stage = await stageWith({ replicas: 2 });
    await stage.settle();
    await stage.setReady(0, 'False');
    await stage.template('v2');
    assert.deepEqual(await stage.live(), ['web-0']);
    assert.deepEqual(
      [0, 1].map((i) => imageOf(stage.pod(i))),
      ['v2', 'v2'],
    );
  });

  it('waits with an update for a pod that was ready and is not, for a minute', async () => {
    const stage = await stageWith();
    await stage.live();
    stage.nowMs += 5_000;
    await stage.setReady(1, 'False');
    await stage.template('v2');
    assert.deepEqual(await stage.live(), []);
    const { currentRevision, updateRevision } = stage.set.status!;
    assert.notEqual(currentRevision, updateRevision);
    await stage.setReady(1);
    assert.deepEqual(await stage.live(), ['web-2', 'web-1', 'web-0']);
    stage.nowMs += 5_000;
    await stage.setReady(1, 'False');
    await stage.template('v3');
    stage.nowMs += 60_000;
    assert.deepEqual(await stage.live(), ['web-1', 'web-2', 'web-0']);
  });

  it('does not replace an old pod that is unready only while an updated one is away', async () => {
    for (const podManagementPolicy of ['OrderedReady', 'Parallel']) {
      const stage = await stageWith({ podManagementPolicy });
      await stage.live();
      await stage.template('v2');
      await stage.settle();
      stage.nowMs += 5_000;
      await stage.setReady(0, 'False');
      await stage.settle();
      assert.equal(stage.pod(0)?.metadata?.deletionTimestamp, undefined);
      await stage.setReady(0);
      assert.deepEqual(await stage.live(), ['web-2', 'web-1', 'web-0']);
    }
  });

  it('updates as many at once as maxUnavailable says, with percentages rounded down', async () => {
    const ending = async (maxUnavailable: number | string): Promise<number> => {
      const updateStrategy = { type: 'RollingUpdate', rollingUpdate: { maxUnavailable } };
      const stage = await stageWith({ replicas: 5, updateStrategy });
      await stage.live();
      await stage.template('v2');
      await stage.settle();
      const pods = stage.objects.view.list('Pod');
      return pods.filter(({ metadata }) => metadata?.deletionTimestamp !== undefined).length;
    };
    assert.deepEqual([await ending(3), await ending('50%'), await ending('1%')], [3, 2, 1]);
  });

  it('leaves pods alone with OnDelete until somebody deletes them', async () => {
    const stage = await stageWith({ updateStrategy: { type: 'OnDelete' } });
    await stage.live();
    await stage.template('v2');
    assert.deepEqual(await stage.live(), []);
    await stage.write({ type: 'delete', kind: 'Pod', object: stage.pod(1)! });
    await stage.live();
    assert.deepEqual(
      [0, 1, 2].map((i) => imageOf(stage.pod(i))),
      ['v1', 'v2', 'v1'],
    );
  });

  it('numbers its revisions, reuses an old one, and retains as many as configured', async () => {
    const stage = await stageWith({ replicas: 1, revisionHistoryLimit: 1 });
    const revisions = (): readonly number[] =>
      stage.objects.view
        .list('ControllerRevision')
        .map(({ revision }) => revision)
        .sort((a, b) => a - b);
    await stage.live();
    const [first] = stage.objects.view.list('ControllerRevision');
    await stage.template('v2');
    await stage.live();
    assert.deepEqual(revisions(), [1, 2]);
    await stage.template('v1');
    await stage.live();
    assert.deepEqual(revisions(), [2, 3]);
    assert.equal(stage.set.status?.currentRevision, first?.metadata?.name);
    for (const image of ['v3', 'v4']) {
      await stage.template(image);
      await stage.live();
    }
    assert.equal(revisions().length, 2);
  });

  it('scales down from the highest number and keeps the claims, or lets them go with their pods', async () => {
    const claim = {
      metadata: { name: 'data' },
      spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } },
    };
    const kept = await stageWith({ volumeClaimTemplates: [claim] });
    await kept.live();
    assert.deepEqual(kept.claims(), ['data-web-0 free', 'data-web-1 free', 'data-web-2 free']);
    assert.deepEqual(kept.pod(2)?.spec?.volumes, [
      { name: 'data', persistentVolumeClaim: { claimName: 'data-web-2' } },
    ]);
    await kept.change({ replicas: 1 });
    assert.deepEqual(await kept.live(), ['web-2', 'web-1']);
    assert.deepEqual(kept.claims(), ['data-web-0 free', 'data-web-1 free', 'data-web-2 free']);
    const gone = await stageWith({
      volumeClaimTemplates: [claim],
      persistentVolumeClaimRetentionPolicy: { whenScaled: 'Delete', whenDeleted: 'Delete' },
    });
    await gone.live();
    assert.deepEqual(gone.claims().at(-1), 'data-web-2 StatefulSet');
    await gone.change({ replicas: 2 });
    await gone.settle();
    assert.deepEqual(gone.claims().at(-1), 'data-web-2 Pod');
    await gone.live();
    const key = 'PersistentVolumeClaim/default/data-web-2';
    const { nowMs, random } = gone;
    await gone.write(...reconcileOwnership(gone.objects.view, key, { nowMs, random }).writes);
    assert.deepEqual(gone.claims(), ['data-web-0 StatefulSet', 'data-web-1 StatefulSet']);
  });

  it('leaves a claim to whoever else controls it', async () => {
    const claim = {
      metadata: { name: 'data' },
      spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } },
    };
    const stage = await stageWith({ replicas: 1, volumeClaimTemplates: [claim] });
    await stage.live();
    const other = { apiVersion: 'v1', kind: 'ConfigMap', name: 'c', uid: 'c', controller: true };
    const found = stage.objects.view.get('PersistentVolumeClaim', 'default', 'data-web-0')!;
    const object = { ...found, metadata: { ...found.metadata, ownerReferences: [other] } };
    await stage.write({ type: 'update', kind: 'PersistentVolumeClaim', object });
    await stage.change({
      replicas: 0,
      persistentVolumeClaimRetentionPolicy: { whenScaled: 'Delete', whenDeleted: 'Delete' },
    });
    await stage.settle();
    const kept = stage.objects.view.get('PersistentVolumeClaim', 'default', 'data-web-0')!;
    assert.deepEqual(kept.metadata?.ownerReferences, [other]);
  });

  it('does not scale down while its pods are unhealthy, unless only the last one is', async () => {
    const stage = await stageWith();
    await stage.live();
    stage.nowMs += 5_000;
    for (const ordinal of [0, 1, 2]) await stage.setReady(ordinal, 'False');
    await stage.change({ replicas: 0 });
    assert.deepEqual(await stage.live(), []);
    assert.equal(stage.names().length, 3);
    await stage.setReady(2);
    assert.deepEqual(await stage.live(), ['web-2']);
    await stage.setReady(1);
    assert.deepEqual(await stage.live(), ['web-1', 'web-0']);
    const parallel = await stageWith({ podManagementPolicy: 'Parallel' });
    await parallel.live();
    for (const ordinal of [0, 1, 2]) await parallel.setReady(ordinal, 'False');
    await parallel.change({ replicas: 0 });
    assert.equal((await parallel.live()).length, 3);
  });

  it('never removes more pods at once than it may, from any state, and always makes progress', async () => {
    const member = fc.record({
      isTerminating: fc.boolean(),
      hasEnded: fc.boolean(),
      isAvailable: fc.boolean(),
      isUpdated: fc.boolean(),
      isBroken: fc.boolean(),
      isGivenUp: fc.boolean(),
    });
    const shape = fc.record({
      start: fc.constantFrom(0, 2),
      replicas: fc.integer({ min: 0, max: 6 }),
      isOrdered: fc.boolean(),
      partition: fc.option(fc.integer({ min: 0, max: 4 }), { nil: undefined }),
      maxUnavailable: fc.integer({ min: 1, max: 3 }),
    });
    const run = (
      given: SetShape,
      states: readonly (Omit<MemberState, 'ordinal'> | null)[],
    ): void => {
      let members = states.flatMap((state, ordinal): MemberState[] =>
        state === null
          ? []
          : [{ ordinal, ...state, isAvailable: state.isAvailable && !state.hasEnded }],
      );
      // Nobody repairs what the update may not touch.
      const staysBroken = ({ ordinal, isBroken, isUpdated }: MemberState): boolean =>
        isBroken && !isUpdated && ordinal >= given.start + (given.partition ?? Infinity);
      const isWanted = ({ ordinal }: MemberState): boolean =>
        ordinal >= given.start && ordinal < given.start + given.replicas;
      const serving = (): number =>
        members.filter((one) => isWanted(one) && one.isAvailable && !one.isTerminating).length;
      for (let round = 0; round < 60; round++) {
        const before = serving();
        const { create, end } = nextStep(given, members);
        members = members.map((one) =>
          end.includes(one.ordinal) ? { ...one, isTerminating: true } : one,
        );
        const least = Math.min(before, given.replicas - given.maxUnavailable);
        assert.ok(serving() >= least, `${serving()} of ${before} serve`);
        const made = create.map((ordinal) => ({
          ordinal,
          isTerminating: false,
          hasEnded: false,
          isAvailable: false,
          isUpdated: true,
          isBroken: false,
          isGivenUp: false,
        }));
        members = [...members, ...made].filter(({ isTerminating }) => !isTerminating);
        members = members.map((one) => ({
          ...one,
          isAvailable: !one.hasEnded && !staysBroken(one),
        }));
      }
      assert.equal(members.length, given.replicas);
      const { partition } = given;
      const isDone = members.every(
        ({ ordinal, isUpdated }) =>
          isUpdated || partition === undefined || ordinal < given.start + partition,
      );
      assert.ok(isDone, 'all above the partition are updated');
    };
    await fc.assert(fc.property(shape, fc.array(fc.option(member), { maxLength: 8 }), run));
  });
});
