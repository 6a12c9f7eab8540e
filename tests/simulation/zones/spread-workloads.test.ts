// Disruption budgets, autoscaling, prices and rebalancing in a namespace that is spread over three zones.

import assert from 'node:assert/strict';
import { distributionOf } from '../../../actors/objects/federation/zone-records.ts';
import { openThreeZones, ZONES } from './three-zones.ts';

const BUDGETS = '/apis/policy/v1/namespaces/shop/poddisruptionbudgets';
const WEB = { resource: 'deployments', namespace: 'shop', name: 'web' } as const;
const budget = (spec: object) => ({
  metadata: { name: 'web' },
  spec: { selector: { matchLabels: { app: 'web' } }, ...spec },
});

describe('a Deployment in three zones', () => {
  it('keeps its disruption budget when all zones evict at once, and while a zone is unreachable', async () => {
    const shop = await openThreeZones(1, { prefer: 'even' });
    const evict = (zone: string) => {
      const { name } = shop.pods(zone, 'web')[0]!.metadata!;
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

  it('moves one replica at a time when prices change, within its disruption budget', async () => {
    const shop = await openThreeZones(3, { rebalance: 'slowly' });
    await shop.setPrices({ aws: 0.3, office: 0.02, paris: 0.1 });
    await shop.deploy('web', 3);
    await shop.send('POST', BUDGETS, budget({ maxUnavailable: 0 }));
    await shop.runs('web', [0, 2, 1]);
    const price = () => distributionOf(shop.peer('paris').store.view, WEB)!.prices!['office']!;
    const before = price();
    await shop.setPrices({ office: 9 });
    await shop.until('the price is current', () => price() > before * 100, 15_000);
    const why = await shop.send(
      'GET',
      '/apis/skein.dev/v1/namespaces/shop/explanations/deployments.web',
    );
    assert.ok(
      JSON.stringify(why.body).includes(
        `3 replicas in 2 zones, for ${Number((price() * 2).toPrecision(2))}`,
      ),
      JSON.stringify(why.body),
    );
    await shop.zones.pass(70_000);
    assert.deepEqual(shop.ready('web'), [0, 2, 1]);

    await shop.send('PATCH', `${BUDGETS}/web`, { spec: { maxUnavailable: 1 } });
    const totals = new Set<number>();
    await shop.until(
      'the office is empty',
      () => {
        totals.add(shop.ready('web').reduce((a, b) => a + b));
        return shop.ready('web').join() === '1,0,2';
      },
      400_000,
    );
    assert.deepEqual([...totals].sort(), [3, 4]);
    await shop.zones.pass(20_000);
    const revision = shop.peer('aws').store.view.revision();
    await shop.zones.pass(70_000);
    assert.equal(shop.peer('aws').store.view.revision(), revision);
  });
});
