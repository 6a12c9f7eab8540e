// Disruption budgets, autoscaling and evacuation in a namespace that is spread over three zones.

import assert from 'node:assert/strict';
import { budget, BUDGETS, openThreeZones, ZONES } from './three-zones.ts';

describe('a Deployment in three zones', () => {
  it('keeps its disruption budget when all zones evict at once, and while a zone is unreachable', async () => {
    const shop = await openThreeZones(1, { prefer: 'even' });
    const evict = (zone: string) => {
      const { name } = shop.pods(zone, 'web')[0]!.metadata;
      const path = `/api/v1/namespaces/shop/pods/${name}/eviction`;
      return shop.request(zone, { method: 'POST', path, body: { metadata: { name } } });
    };
    const status = (zone: string) =>
      shop.view(zone).get('PodDisruptionBudget', 'shop', 'web')?.status;
    const allowsOne = () =>
      shop.until(
        'one disruption is allowed',
        () =>
          ZONES.every(
            (zone) => status(zone)?.disruptionsAllowed === 1 && status(zone)?.expectedPods === 3,
          ),
        30_000,
      );
    await shop.deploy('web', 3);
    await shop.send('POST', BUDGETS, budget({ minAvailable: 2 }));
    for (const zones of [ZONES, ['office', 'paris']]) {
      await allowsOne();
      const answers = await shop.settle(Promise.all(zones.map(evict)));
      assert.deepEqual(
        answers.map((one) => one.status),
        zones.map((_, at) => (at === 0 ? 201 : 429)),
      );
      await shop.zones.pass(10_000);
    }
    await allowsOne();

    shop.powerOff('paris');
    for (const delayMs of [0, 60_000]) {
      await shop.zones.pass(delayMs);
      const answer = await shop.settle(evict('office'));
      assert.equal(answer.status, 429);
      assert.match(JSON.stringify(answer.body), /unknown until zone paris responds/);
    }
    assert.equal(status('office')?.disruptionsAllowed, 0);
  });

  it('is autoscaled by the metrics of another zone, and keeps atLeast after an evacuation', async () => {
    const shop = await openThreeZones(2, {});
    await shop.setPrices({ aws: 0.3, office: 0.02, paris: 0.1 });
    await shop.deploy('web', 1);
    await shop.runs('web', [0, 1, 0]);
    const target = { type: 'AverageValue', averageValue: '1' };
    await shop.send('POST', '/apis/autoscaling/v2/namespaces/shop/horizontalpodautoscalers', {
      metadata: { name: 'web' },
      spec: {
        scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'web' },
        maxReplicas: 3,
        metrics: [{ type: 'Resource', resource: { name: 'memory', target } }],
      },
    });
    await shop.runs('web', [0, 2, 1]);
    await shop.evacuate('office');
    await shop.runs('web', [1, 0, 2]);
  });
});
