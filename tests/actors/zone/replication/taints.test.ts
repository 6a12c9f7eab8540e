// NoExecute taints on live nodes: which pods tolerate them, and for how long.

import assert from 'node:assert/strict';
import type { Taint, Toleration } from 'kubernetes-types/core/v1.d.ts';
import { isPodActive } from '../../../../actors/kinds/pod/pod-status.ts';
import { createCluster } from './cluster.ts';

const TAINT: Taint = { key: 'maintenance', value: 'soon', effect: 'NoExecute' };

describe('a node that gets a taint with NoExecute', () => {
  it('loses pods at once, after their seconds or never, counted from the taint', async () => {
    const cluster = await createCluster(9, ['one']);
    const tolerating = (name: string, tolerations: Toleration[]) =>
      cluster.create('Pod', {
        metadata: { name, namespace: 'default', uid: name },
        spec: { tolerations, containers: [{ name: 'a', image: 'x' }] },
        status: { phase: 'Pending' },
      });
    const bears = { key: 'maintenance', operator: 'Exists' };
    await tolerating('never', []);
    await tolerating('briefly', [{ ...bears, tolerationSeconds: 60 }]);
    await tolerating('always', [bears]);
    await cluster.until('all run', () => cluster.readyPods().length === 3);
    await cluster.change('Node', 'one', (node) => ({ ...node, spec: { taints: [TAINT] } }));
    const there = () =>
      cluster
        .pods()
        .filter(isPodActive)
        .map((pod) => pod.metadata?.name);
    await cluster.until('the first is gone', () => !there().includes('never'), 2_000);
    await cluster.run(50_000);
    assert.deepEqual(there(), ['always', 'briefly']);
    const [taint] = cluster.eye().objects.view.get('Node', '', 'one')!.spec!.taints!;
    assert.ok(taint?.timeAdded !== undefined);
    await cluster.until('the second is gone', () => !there().includes('briefly'), 12_000);
    await cluster.run(300_000);
    assert.deepEqual(there(), ['always']);
    const said = cluster.eye().objects.view.list('Event', 'default');
    assert.equal(said.filter(({ reason }) => reason === 'TaintManagerEviction').length, 2);
  });

  it('loses a pod that is bound to it afterwards', async () => {
    const cluster = await createCluster(11, ['one']);
    await cluster.change('Node', 'one', (node) => ({ ...node, spec: { taints: [TAINT] } }));
    await cluster.run(30_000);
    await cluster.create('Pod', {
      metadata: { name: 'late', namespace: 'default', uid: 'late' },
      spec: { nodeName: 'one', containers: [{ name: 'a', image: 'x' }] },
      status: { phase: 'Pending' },
    });
    await cluster.run(2_000);
    assert.deepEqual(cluster.pods().filter(isPodActive), []);
  });

  it('keeps those whose taint is taken away in time', async () => {
    const cluster = await createCluster(10, ['one']);
    const tolerations = [{ operator: 'Exists', tolerationSeconds: 60 }];
    await cluster.create('Pod', {
      metadata: { name: 'pod', namespace: 'default', uid: 'pod' },
      spec: { tolerations, containers: [{ name: 'a', image: 'x' }] },
      status: { phase: 'Pending' },
    });
    await cluster.until('it runs', () => cluster.readyPods().length === 1);
    await cluster.change('Node', 'one', (node) => ({ ...node, spec: { taints: [TAINT] } }));
    await cluster.run(30_000);
    await cluster.change('Node', 'one', (node) => ({ ...node, spec: {} }));
    await cluster.run(300_000);
    assert.equal(cluster.readyPods().length, 1);
  });
});
