// The shop of docs/tutorials/zones.md with each zone off in turn, checked and upgraded from each zone.

import { checkShop, ZONES } from './shop-checks.ts';
import { useSite } from './site-fixture.ts';
import { followZonesTutorial } from './zones-tutorial.ts';

describe('a shop in three zones', function () {
  const site = useSite(this, ZONES);
  this.bail(true);

  it('works before, while and after paris is off', () => followZonesTutorial(site()));

  for (const zone of ['london', 'office'] as const) {
    it(`works while and after ${zone} is off`, async () => {
      await site().machine(zone).powerOff();
      await checkShop(site(), zone);
      await site().machine(zone).boot();
      await checkShop(site());
    });
  }
});
