// Autoscaling in a simulated cluster: it follows pod usage, and a peer that takes over the duty does not scale down at
// once.

import { deepEqual, equal, ok } from 'node:assert/strict';
import { DUTY_PREFIX, parseHolder } from '../../actors/zone/duties/duty.ts';
import { call } from './api-client.ts';
import type { Member } from './cluster.ts';
import { raiseStage, type Stage } from './stage.ts';

const labels = { app: 'web' };
const DEPLOYMENTS = '/apis/apps/v1/namespaces/default/deployments';

/** A pod template whose containers use this much memory. */
const templateOf = (memoryMib: number) => ({
  metadata: { labels },
  spec: {
    terminationGracePeriodSeconds: 1,
    containers: [{ name: 'main', image: 'hello', command: ['simulate', `memory=${memoryMib}`] }],
  },
});

const sizeOf = ({ cluster }: Stage): number | undefined =>
  cluster.up()[0]?.life.peer.objects.view.get('Deployment', 'default', 'web')?.spec?.replicas;

function holderOf({ cluster }: Stage): Member | undefined {
  const lock = cluster.up()[0]?.life.peer.store.view.get(`${DUTY_PREFIX}autoscaler`);
  const holder = parseHolder(lock?.value ?? '')?.peer;
  return cluster.up().find(({ name }) => name === holder);
}

describe('an autoscaler of a simulated cluster', function () {
  it('grows with what pods use, and shrinks five minutes after whoever ran it has died', async () => {
    const stage = await raiseStage({ seed: 1 });
    const { cluster, until, pass, create, isWhole } = stage;
    const metadata = { name: 'web' };
    const selector = { matchLabels: labels };
    const spec = { replicas: 1, selector, template: templateOf(300) };
    await create(DEPLOYMENTS, { metadata, spec });
    const target = { type: 'AverageValue', averageValue: '200Mi' };
    await create('/apis/autoscaling/v2/namespaces/default/horizontalpodautoscalers', {
      metadata,
      spec: {
        scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'web' },
        minReplicas: 1,
        maxReplicas: 3,
        metrics: [{ type: 'Resource', resource: { name: 'memory', target } }],
      },
    });
    await until('three pods', () => sizeOf(stage) === 3, 120_000);
    const body = { spec: { template: templateOf(10) } };
    const patch = { method: 'PATCH', path: `${DEPLOYMENTS}/web`, body } as const;
    let status = 0;
    void call(cluster, cluster.up()[0]!, patch).then((answer) => (status = answer.status));
    await until('less is used', () => status === 200, 10_000);
    await pass(200_000);
    const holder = holderOf(stage)!;
    cluster.crash(holder);
    await until('another goes on', () => holderOf(stage) !== undefined, 20_000);
    cluster.start(holder);
    await until('all are up again', isWhole, 30_000);
    // The successor does not know the earlier recommendations, so it waits for a full stabilization window.
    await pass(200_000);
    equal(sizeOf(stage), 3);
    const tookMs = await until('one pod', () => sizeOf(stage) === 1, 180_000);
    ok(tookMs > 30_000, `shrank after ${tookMs} ms`);
    deepEqual(cluster.failures, []);
  });
});
