// A short storm in each simulator, beside those of `failed-seeds.test.ts`. `npm run test:long -- simulation` runs more seeds and larger clusters.

import { deepEqual, ok } from 'node:assert/strict';
import { runMesh } from './mesh/run.ts';
import { meshScenarios } from './mesh/scenarios/index.ts';
import { failedZoneSeeds } from './zone/failed-zone-seeds.ts';
import { formatZoneFailure } from './zone/report.ts';
import { runZone } from './zone/scenario.ts';
import { runZones } from './zones/zone-scenario.ts';

describe('a short storm', () => {
  it('breaks no promise of the Raft log, with any seed that once did', async () => {
    for (const { seed } of failedZoneSeeds) {
      const report = await runZone({ seed });
      deepEqual(report.wrongs, [], formatZoneFailure(report));
    }
  });

  it('breaks no promise of a mesh of three peers', async () => {
    const scenarios = meshScenarios.filter(({ isLong }) => isLong !== true).map(({ name }) => name);
    deepEqual((await runMesh({ seed: 1, peers: 3, scenarios })).wrongs, []);
  });

  it('leaves three federated zones healed', async () => {
    const { wrongs, acknowledged } = await runZones({ seed: 1, zones: 3, peers: 3, minutes: 1 });
    deepEqual(wrongs, []);
    ok(acknowledged > 0);
  });
});
