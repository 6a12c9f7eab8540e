// Federation with default flags, between network namespaces (zones/default-flags.ts).

import { skipBecause } from '../skip-because.ts';
import { runScenario, SCENARIO_TIMEOUT_MS, scenarioTrouble } from './zones/scenario.ts';

describe('zones with default flags', function () {
  this.timeout(SCENARIO_TIMEOUT_MS + 10_000);
  before(function () {
    skipBecause(this, 'zones behind routers', scenarioTrouble());
  });

  it('connect behind 1:1 NAT, let the spreader in, and follow new addresses', () =>
    runScenario('nat'));
});
