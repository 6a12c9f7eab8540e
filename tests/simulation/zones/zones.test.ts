// Whole zones survive seeded storms. `npm run simulate -- --zones 3 --seed N` runs any other seed.

import { deepEqual, ok } from 'node:assert/strict';
import { runZones } from './zone-scenario.ts';

const MINUTES = 3;

describe('three simulated zones', () => {
  for (const [seed, peers] of [
    [1, 3],
    [2, 3],
    [3, 6],
  ] as const) {
    it(`with ${peers} peers heal after the storm of seed ${seed}`, async () => {
      const { wrongs, acknowledged } = await runZones({ seed, zones: 3, peers, minutes: MINUTES });
      deepEqual(wrongs, []);
      ok(acknowledged > 0, 'people got something done');
    });
  }
});
