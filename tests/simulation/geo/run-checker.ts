// Runs a checker and prints each result as JSON: node run-checker.js forecast|doctor SEEDS [TRIAL]
//
// SEEDS is a number or a range such as 1-20. TRIAL is JSON, and overrides what the seed would choose.

import { checkDoctor } from './doctor-checker.ts';
import { checkForecast } from './forecast-checker.ts';

const [checker, seeds = '1', trial = '{}'] = process.argv.slice(2);
const [first = 1, last = first] = seeds.split('-').map(Number);
const check = checker === 'doctor' ? checkDoctor : checkForecast;
for (let seed = first; seed <= last; seed++) {
  const result = await check(seed, JSON.parse(trial) as object);
  process.stdout.write(`${JSON.stringify({ seed, ...result })}\n`);
}
