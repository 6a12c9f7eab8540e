// docs/tutorials/zones.md: a shop in three zones, whose home zone is switched off and comes back.

import { ZONES } from './shop-checks.ts';
import { useSite } from './site-fixture.ts';
import { followZonesTutorial } from './zones-tutorial.ts';

describe('the tutorial of three zones', function () {
  const site = useSite(this, ZONES);

  it('works as written', () => followZonesTutorial(site(), []));
});
