// The Placement of a namespace whose zones cannot reach each other.

import assert from 'node:assert/strict';
import { openShop } from '../zones/shop.ts';

describe('the Placement of a namespace in two zones', () => {
  it('is not ready in either while they are cut off, and ready in both afterwards', async () => {
    const shop = await openShop(387);
    const reasons = (): string =>
      String(['paris', 'office'].map((zone) => shop.condition('Ready', zone)?.reason));
    await shop.until('it is ready', () => reasons() === 'Followed,Followed');
    shop.zones.cut('paris', 'office');
    await shop.until('both know', () => reasons() === 'ZoneUnreachable,HomeUnreachable');
    assert.equal(shop.condition('Ready', 'office')?.status, 'False');
    shop.zones.heal();
    await shop.until('it is ready again', () => reasons() === 'Followed,Followed');
  });
});
