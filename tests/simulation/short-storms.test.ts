// A short storm in each simulator. `npm run test:long -- simulation` runs more seeds and larger clusters.

import { deepEqual, ok } from 'node:assert/strict';
import { runMesh } from './mesh/run.ts';
import { meshScenarios } from './mesh/scenarios/index.ts';
import { failedZoneSeeds } from './zone/failed-zone-seeds.ts';
import { formatZoneFailure } from './zone/report.ts';
import { runZone } from './zone/scenario.ts';
import { runZones } from './zones/zone-scenario.ts';
import { failedSeeds } from './failed-seeds.ts';
import { weather } from './weather.ts';

describe('a short storm', () => {
  it('is weathered by a whole cluster, with the seed that has failed last', async () => {
    const { found: _found, ...options } = failedSeeds.at(-1)!;
    await weather(options);
  });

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
