// Controllers under a namespace's quota: they create as many pods as it allows, and more once it allows more.

import assert from 'node:assert/strict';
import type { ResourceQuota } from 'kubernetes-types/core/v1.d.ts';
import { createCluster, testDeployment } from './cluster.ts';

const quota = (pods: string): ResourceQuota => ({
  metadata: { name: 'q', namespace: 'default', uid: 'q' },
  spec: { hard: { pods, 'requests.cpu': '10' } },
});

describe('a deployment under a quota', () => {
  it('has the pods that fit, reports why there are not more, and creates them once the quota allows', async () => {
    const cluster = await createCluster(1, ['one', 'two']);
    const statusOf = () => cluster.eye().objects.view.get('ResourceQuota', 'default', 'q')?.status;
    await cluster.create('ResourceQuota', quota('3'));
    await cluster.until('the quota is counted', () => statusOf()?.used?.['pods'] === '0');
    await cluster.create('Deployment', testDeployment('web', 5));
    await cluster.until('three run', () => cluster.readyPods().length === 3);
    await cluster.run(15_000);
    assert.equal(cluster.pods().length, 3);
    assert.deepEqual(statusOf()?.used, { pods: '3', 'requests.cpu': '300m' });
    const [set] = cluster.eye().objects.view.list('ReplicaSet');
    assert.equal(set?.status?.replicas, 3, 'it counts no pod that was refused');
    const failures = cluster
      .eye()
      .objects.view.list('Event')
      .filter(({ reason }) => reason === 'FailedCreate');
    assert.match(
      failures[0]?.message ?? '',
      /^Error creating: pods "web-.*" is forbidden: exceeded quota: q, requested: pods=\d, used: pods=\d, limited: pods=3$/,
    );

    await cluster.change('ResourceQuota', 'q', (old) => ({
      ...old,
      ...quota('4'),
      metadata: old.metadata!,
    }));
    await cluster.until('a fourth runs', () => cluster.readyPods().length === 4, 30_000);
    await cluster.change('Deployment', 'web', (old) => ({
      ...old,
      spec: { ...old.spec!, replicas: 1 },
    }));
    await cluster.until(
      'what went is given back',
      () => statusOf()?.used?.['pods'] === '1',
      30_000,
    );
  });
});
