// What a disruption budget says of its pods.

import assert from 'node:assert/strict';
import type { Pod } from 'kubernetes-types/core/v1.d.ts';
import { createObjects } from '../../../../actors/objects/store/object-store.ts';
import type { Stored } from '../../../../actors/kinds/kinds.ts';
import {
  disruptionController,
  reconcileDisruption,
} from '../../../../actors/zone/replication/disruption/disruption-controller.ts';
import { createSeededRandom } from '../../../../runtime/index.ts';
import { createMemoryStore } from '../../objects/memory-store.ts';

const NOW_MS = Date.UTC(2026, 0, 1);

const readyPod = (name: string): Pod => ({
  metadata: { name, namespace: 'default', uid: name, labels: { app: 'web' } },
  spec: { containers: [] },
  status: { phase: 'Running', conditions: [{ type: 'Ready', status: 'True' }] },
});

describe('the status of a disruption budget', () => {
  it('records pods that are being evicted for two minutes, and counts them as gone', async () => {
    const store = createMemoryStore();
    const { view, write } = createObjects(store);
    const time = new Date(NOW_MS).toISOString();
    const counts = { currentHealthy: 0, desiredHealthy: 0, disruptionsAllowed: 0, expectedPods: 0 };
    const written = await write([
      ...['a', 'b'].map(
        (name) => ({ type: 'create', kind: 'Pod', object: readyPod(name) }) as const,
      ),
      {
        type: 'create',
        kind: 'PodDisruptionBudget',
        object: {
          metadata: { name: 'web', namespace: 'default', uid: 'budget' },
          spec: { minAvailable: 1, selector: { matchLabels: { app: 'web' } } },
          status: { ...counts, disruptedPods: { a: time, unknown: time } },
        },
      },
    ]);
    assert.ok(written.ok);
    const after = async (ms: number) => {
      const moment = { nowMs: NOW_MS + ms, random: createSeededRandom(1) };
      const plan = reconcileDisruption(view, store.view, 'default/web', moment);
      assert.ok((await write(plan.writes)).ok);
      const { status } = view.get('PodDisruptionBudget', 'default', 'web')!;
      const { disruptedPods, disruptionsAllowed } = status!;
      return [disruptedPods, disruptionsAllowed, plan.requeueAfterMs];
    };
    assert.deepEqual(await after(1_000), [{ a: time }, 0, 119_000]);
    assert.deepEqual(await after(120_000), [undefined, 1, undefined]);
  });
});

describe('the work queue of disruption budgets', () => {
  it('gets the budgets that select a pod of a resized workload, and no others', async () => {
    const store = createMemoryStore();
    const { view, write } = createObjects(store);
    const owned = (uid: string, kind: string) => ({
      ownerReferences: [{ apiVersion: 'apps/v1', kind, name: uid, uid, controller: true }],
    });
    const budget = (name: string) =>
      ({
        type: 'create',
        kind: 'PodDisruptionBudget',
        object: {
          metadata: { name, namespace: 'default', uid: name },
          spec: { selector: { matchLabels: { app: name } } },
        },
      }) as const;
    const pod = readyPod('pod');
    const set = { name: 'set', namespace: 'default', uid: 'set', ...owned('top', 'Deployment') };
    const written = await write([
      budget('web'),
      budget('other'),
      { type: 'create', kind: 'ReplicaSet', object: { metadata: set } },
      {
        type: 'create',
        kind: 'Pod',
        object: { ...pod, metadata: { ...pod.metadata, ...owned('set', 'ReplicaSet') } },
      },
    ]);
    assert.ok(written.ok);
    const deployment = (replicas: number, readyReplicas: number) =>
      ({
        metadata: { name: 'top', namespace: 'default', uid: 'top' },
        spec: { replicas },
        status: { readyReplicas },
      }) as Stored<'Deployment'>;
    const keysOf = (object: Stored<'Deployment'>) =>
      disruptionController(store).keysOf(
        {
          kind: 'Deployment',
          key: { kind: 'Deployment', namespace: 'default', name: 'top' },
          object,
          previous: deployment(1, 0),
        },
        view,
      );
    assert.deepEqual(keysOf(deployment(2, 0)), ['default/web']);
    assert.deepEqual(keysOf(deployment(1, 1)), []);
  });
});
