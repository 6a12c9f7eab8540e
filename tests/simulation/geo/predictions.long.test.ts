// In seeded states, forecasts come true and the advice of the doctor works. A planted bug tests the forecast checker.

import { deepEqual, match } from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { askedSeed } from '../../seeds.ts';
import { withSourceEdit, type SourceEdit } from '../source-edit.ts';
import { checkDoctor, type DoctorTrial } from './doctor-checker.ts';
import { checkForecast, type ForecastTrial } from './forecast-checker.ts';

const SEEDS = 8;
const RUNNER = fileURLToPath(new URL('run-checker.js', import.meta.url));

async function violationsWith(
  edit: SourceEdit,
  checker: string,
  trial: ForecastTrial | DoctorTrial,
): Promise<string> {
  const args = [RUNNER, checker, '1', JSON.stringify(trial)];
  const { stdout } = await promisify(execFile)(process.execPath, args, {
    env: withSourceEdit(edit),
  });
  return (JSON.parse(stdout) as { readonly violations: readonly string[] }).violations.join('\n');
}

const base = askedSeed ?? 1;
const seeds = Array.from({ length: SEEDS }, (_, index) => base + index);
const small = { officePeers: 1, primary: 'aws' } as const;

describe('the forecast checker', () => {
  for (const seed of seeds) {
    it(`finds the forecast true with seed ${seed}`, async () => {
      const { violations, trial } = await checkForecast(seed);
      deepEqual(violations, [], JSON.stringify({ trial, violations }));
    });
  }

  it('detects a forecast that takes a manual failover for an automatic one', async () => {
    const edit: SourceEdit = [
      'writer-status.js',
      'obstacle: mode.reason',
      'obstacle: true || mode.reason',
    ];
    const trial: ForecastTrial = {
      ...small,
      isAutomatic: false,
      conditions: [],
      loss: 'zone',
      victim: 'db',
    };
    match(await violationsWith(edit, 'forecast', trial), /^outcome: db stops/m);
  });
});

describe('the doctor checker', () => {
  for (const seed of seeds) {
    it(`gets the database back with seed ${seed}`, async () => {
      const result = await checkDoctor(seed);
      deepEqual(result.violations, [], JSON.stringify(result));
    });
  }
});
