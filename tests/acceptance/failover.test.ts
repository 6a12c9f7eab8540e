// docs/tutorials/failover.md: the zone with a shop's database loses power, and orders succeed again by themselves.

import assert from 'node:assert/strict';
import { eventually } from '../until.ts';
import { followFailoverTutorial, type TutorialOutcome } from './failover-tutorial.ts';
import { missingOrders } from './order-checks.ts';
import { ZONES } from './shop-checks.ts';
import { useSite } from './site-fixture.ts';

describe('the tutorial of a lost cloud', function () {
  const site = useSite(this, ZONES);

  let outcome: TutorialOutcome;

  it('works as written', async function () {
    outcome = await followFailoverTutorial(site());
    this.test!.title += ` (${outcome.summary})`;
  });

  it('gives up a zone that does not come back, and keeps the orders', async () => {
    const { customer, loss } = outcome;
    const paris = site().machine('paris');
    await site().machine('london').powerOff();
    const { output } = await eventually(
      () => paris.tryRun('skein zones lost london --yes'),
      ({ output }) => !output.includes('Zone london responds'),
    );
    assert.match(output, /london is removed/);
    assert.doesNotMatch(await paris.run('skein zones'), /^london /m);
    assert.deepEqual(await missingOrders(site(), 'paris', 'db-0', customer.orders()), loss.orders);
  });
});
