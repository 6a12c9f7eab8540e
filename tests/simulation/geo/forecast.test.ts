// Forecasts of a loss agree with what then happens, in a few chosen states.

import { deepEqual } from 'node:assert/strict';
import { checkForecast } from './forecast-checker.ts';

describe('the forecast of a loss', () => {
  const trial = { isAutomatic: true, officePeers: 1, primary: 'aws', victim: 'db' } as const;

  it('tells the claims that fail over with a zone from those that are lost', async () => {
    const conditions = ['local claim', 'uncopied claim'] as const;
    const { observed, violations } = await checkForecast(1, { ...trial, conditions, loss: 'zone' });
    deepEqual(violations, []);
    deepEqual(
      [
        observed['db'],
        observed['uploads'],
        observed['claim data-db-0'],
        observed['claim data-uploads-0'],
      ],
      ['restarts', 'stops', 'recent', 'all'],
    );
  });

  it('promises no failover from a machine to a full standby', async () => {
    const conditions = ['large replicas', 'full standby'] as const;
    const { observed, violations } = await checkForecast(2, {
      ...trial,
      conditions,
      loss: 'machine',
    });
    deepEqual([violations, observed['db']], [[], 'stops']);
  });
});
