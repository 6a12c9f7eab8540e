// docs/tutorials/failover.md: the zone with a shop's database loses power, and orders succeed again by themselves.

import { followFailoverTutorial } from './failover-tutorial.ts';
import { ZONES } from './shop-checks.ts';
import { useSite } from './site-fixture.ts';

describe('the tutorial of a lost cloud', function () {
  const site = useSite(this, ZONES);

  it('works as written', async function () {
    this.test!.title += ` (${(await followFailoverTutorial(site())).summary})`;
  });
});
