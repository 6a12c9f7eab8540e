// What the other zones report and run while a zone is lost, and after it returns.

import assert from 'node:assert/strict';
import { spreadOf } from '../../../actors/objects/federation/charter.ts';
import { federationFindings } from '../../../actors/resources/federation/federation-findings.ts';
import { APPS, job, JOBS, workload } from './shop.ts';
import { openThreeZones, ZONES } from './three-zones.ts';
import { areConnected, disagreements, wrongCounts } from './zone-judges.ts';

const RECEIVER = {
  metadata: { name: 'phone' },
  spec: { type: 'ntfy', url: 'https://ntfy.test/sim' },
};

describe('a lost zone', () => {
  it('raises one alert, and its workloads are ready nowhere until it returns', async () => {
    const shop = await openThreeZones(1, { prefer: 'even' });
    const { view, until, send, notices } = shop;
    const db = (zone: string) => view(zone).get('StatefulSet', 'shop', 'db');
    const shows = (zones: readonly string[], ready: number) =>
      until(`db shows ${ready}`, () =>
        zones.every((zone) => db(zone)?.status?.readyReplicas === ready),
      );
    await send('POST', `${APPS}/statefulsets`, workload('db'));
    await send('POST', JOBS, job('report'));
    await shop.deploy('web', 3);
    for (const zone of ['office', 'paris'])
      await send('POST', '/apis/skein.dev/v1/alertreceivers', RECEIVER, zone);
    await shows(ZONES, 1);
    await shop.runs('web', [1, 1, 1]);

    shop.powerOff('aws');
    await shows(['office', 'paris'], 0);
    await until(
      'the home zone moves',
      () => spreadOf(shop.peer('paris').store.view, 'shop')?.home !== 'aws',
    );
    await shop.zones.pass(70_000);
    for (const zone of ['office', 'paris']) {
      assert.equal(db(zone)?.status?.availableReplicas, 0);
      assert.equal(db(zone)?.metadata?.annotations?.['skein.dev/runs-in'], 'aws');
      assert.equal(view(zone).get('Job', 'shop', 'report')?.status?.ready, 0);
      const { store, federation } = shop.peer(zone);
      assert.deepEqual(
        federationFindings(view(zone), store.view, federation.zones(), 0, 0).map(
          ({ sentence }) => sentence,
        ),
        ['zone aws is unreachable; stopped with it: Job shop/report, StatefulSet shop/db'],
      );
    }
    assert.deepEqual(wrongCounts(shop.zones, ['web']), []);
    assert.deepEqual(
      notices.map(({ notice }) => notice.title),
      ['[office] Zone aws is unreachable'],
    );
    assert.match(notices[0]!.notice.text, /StatefulSet shop\/db/);

    shop.powerOn('aws');
    await shows(['office', 'paris'], 1);
    await until(
      'the failover replica is counted',
      () => view('paris').get('Deployment', 'shop', 'web')?.status?.readyReplicas === 4,
    );
    const home = spreadOf(shop.peer('paris').store.view, 'shop')!.home;
    await send('PATCH', `${APPS}/statefulsets/db`, { spec: { replicas: 2 } }, home);
    await shows(ZONES, 2);
    assert.deepEqual(
      ZONES.flatMap((zone) => db(zone)?.status?.conditions ?? []),
      [],
    );
    await send('POST', `${APPS}/deployments`, workload('new', undefined, { replicas: 3 }), home);
    await until('the alert resolves', () => notices.length === 2, 300_000);
    assert.deepEqual(shop.ready('new'), [1, 1, 1]);
    assert.deepEqual(
      shop.ready('web').toSorted((a, b) => a - b),
      [1, 1, 2],
    );
    await send('PATCH', `${APPS}/deployments/web`, { spec: { replicas: 6 } }, home);
    await shop.runs('web', [2, 2, 2], 30_000);
  });

  it('is covered by nobody 30 s after a partition in which every zone ran all replicas', async () => {
    const shop = await openThreeZones(3, { prefer: 'even' });
    await shop.deploy('web', 4);
    await shop.runs('web', [2, 1, 1]);
    ZONES.forEach((zone, at) => shop.zones.cut(zone, ZONES[(at + 1) % 3]!));
    await shop.runs('web', [4, 4, 4]);
    shop.zones.heal();
    await shop.until('the zones are connected', () => areConnected(shop.zones));
    await shop.runs('web', [2, 1, 1], 30_000);
    await shop.zones.pass(5_000);
    assert.deepEqual([...disagreements(shop.zones), ...wrongCounts(shop.zones, ['web'])], []);
  });
});
