// Three simulated zones through a partition, a lost quorum and a change of prices.

import assert from 'node:assert/strict';
import {
  distributionOf,
  failoverStateOf,
} from '../../../actors/objects/federation/zone-records.ts';
import { federationFindings } from '../../../actors/resources/federation/federation-findings.ts';
import { APPS, workload } from './shop.ts';
import { budget, BUDGETS, openThreeZones } from './three-zones.ts';

const WEB = { resource: 'deployments', namespace: 'shop', name: 'web' } as const;

describe('a lost zone', () => {
  it('gets its status back from before the outage if it stayed the home zone', async () => {
    const shop = await openThreeZones(2, {});
    const ready = () => shop.view('paris').get('StatefulSet', 'shop', 'db')?.status?.readyReplicas;
    await shop.send('POST', `${APPS}/statefulsets`, workload('db'));
    await shop.until('db is ready', () => ready() === 1);
    shop.zones.cut('paris', 'aws');
    shop.zones.cut('paris', 'office');
    await shop.until('db is not ready', () => ready() === 0);
    shop.zones.heal();
    await shop.until('db is ready again', () => ready() === 1);
  });

  it('includes a zone without quorum, whose replicas are replaced', async () => {
    const shop = await openThreeZones(4, { prefer: 'even' }, 3);
    await shop.deploy('web', 6);
    await shop.runs('web', [2, 2, 2]);
    const office = shop.zones.of('office');
    office
      .members()
      .slice(1)
      .forEach((member) => office.crash(member, 'power'));
    await shop.runs('web', [3, 2, 3], 60_000);
    await shop.zones.pass(5_000);
    assert.equal(shop.view('aws').get('Deployment', 'shop', 'web')?.status?.readyReplicas, 6);
    const { store, federation } = shop.peer('paris');
    assert.equal(failoverStateOf(store.view, 'office')?.state, 'silent');
    const [finding] = federationFindings(shop.view('paris'), store.view, federation.zones(), 0, 0);
    assert.match(finding!.sentence, /^zone office has no quorum/);
  });
});

describe('a Deployment that is rebalanced', () => {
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
    assert.deepEqual(totals, new Set([3, 4]));
    await shop.zones.pass(20_000);
    const revision = shop.peer('aws').store.view.revision();
    await shop.zones.pass(70_000);
    assert.equal(shop.peer('aws').store.view.revision(), revision);
  });
});

describe('rebalancing within a zone', () => {
  it('keeps the disruption budget of all zones, and waits while one is lost', async () => {
    const shop = await openThreeZones(5, { prefer: 'even' }, 3);
    const office = shop.view('office');
    const nodes = office.list('Node').map(({ metadata }) => metadata.name);
    const cordon = async (unschedulable: boolean): Promise<void> => {
      for (const node of nodes.slice(1)) {
        await shop.send('PATCH', `/api/v1/nodes/${node}`, { spec: { unschedulable } }, 'office');
      }
    };
    const usedNodes = (): number =>
      new Set(shop.pods('office', 'web').map(({ spec }) => spec?.nodeName)).size;
    await cordon(true);
    await shop.deploy('web', 9);
    await shop.send('POST', BUDGETS, budget({ maxUnavailable: 1 }));
    await shop.runs('web', [3, 3, 3]);
    await cordon(false);
    await shop.zones.pass(65_000);

    shop.zones.cut('paris', 'aws');
    shop.zones.cut('paris', 'office');
    await shop.send('POST', '/apis/skein.dev/v1/rebalances', { spec: { enabled: true } }, 'office');
    await shop.zones.pass(22_000);
    assert.equal(usedNodes(), 1);

    shop.zones.heal();
    let fewest = 9;
    const isBalanced = (): boolean => {
      const total = shop.ready('web').reduce((a, b) => a + b);
      fewest = Math.min(fewest, total);
      return usedNodes() === 3;
    };
    await shop.until('each node has a pod', isBalanced, 400_000);
    assert.equal(fewest, 8);
  });
});
