// A standby on a dead machine is replaced after ten minutes, which take long to simulate.

import { deepEqual, ok } from 'node:assert/strict';
import { STANDBY_TIMEOUT_MS } from '../../../actors/zone/federation/writers/primary-plan.ts';
import { openEmptyShop } from './geo-shop.ts';
import { hasSnapshot } from './ground-truth.ts';

describe('the standby on the dead machine of a former primary', () => {
  it('is rebuilt on another machine, and the unreplicated writes are kept if the dead one returns', async () => {
    const shop = await openEmptyShop(4, {}, 3);
    await shop.startDatabase({ isAutomatic: true, primary: 'office' });
    const [dead] = shop.holders('office');
    shop.zones.of('office').crash(dead!, 'power');
    await shop.writesIn('aws');
    await shop.isProtected('CannotRun');
    await shop.isProtected('AutomaticFailover', STANDBY_TIMEOUT_MS + 60_000);
    const survivors = shop.zones.of('office').up();
    ok(await hasSnapshot(shop, survivors, shop.writers()!.claims['data-db-0']!.id));

    ok(shop.checker.unkept().length > 0);
    shop.powerOn('office');
    await shop.until('the lost writes are kept', () => shop.checker.unkept().length === 0);
    await shop.until('the office has one copy', () => shop.holders('office').length === 1);
    await shop.isProtected('AutomaticFailover');
    deepEqual(shop.checker.violations, []);
  });
});
