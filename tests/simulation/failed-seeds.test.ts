// Replays every storm that has ever failed.

import { failedSeeds } from './failed-seeds.ts';
import { weather } from './weather.ts';

describe('a simulated cluster', () => {
  for (const { found, ...options } of failedSeeds) {
    it(`weathers seed ${options.seed}, which once found: ${found}`, async () => {
      await weather(options);
    });
  }
});
