// Federation with default flags: failover, a firewall, and zones of release 0.5.0 (zones/default-flags.ts).

import { skipBecause } from '../skip-because.ts';
import { releasedProgram } from './released-build.ts';
import { runScenario, SCENARIO_TIMEOUT_MS, scenarioTrouble } from './zones/scenario.ts';

describe('zones with default flags, in trouble', function () {
  this.timeout(SCENARIO_TIMEOUT_MS + 10_000);
  before(function () {
    skipBecause(this, 'zones behind routers', scenarioTrouble());
  });

  it('let administrators of all zones write, also after a failover', () => runScenario('failover'));

  it('report a join without a link as failed, and succeed when it is repeated', () =>
    runScenario('blocked'));

  it('let a reinstalled zone join under its name', () => runScenario('reinstalled'));

  it('keep a spread of release 0.5.0 through their upgrade', async () =>
    runScenario('upgrade', await releasedProgram('0.5.0')));

  it('join a zone that still runs release 0.5.0', async () =>
    runScenario('mixed', await releasedProgram('0.5.0')));
});
