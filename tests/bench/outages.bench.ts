// How long requests fail when a zone is lost or a database moves: runs the long scenarios with their speed targets.
//
//   npm run bench -- outages [MOCHA'S FLAGS]     as root, on an otherwise idle machine; about an hour

import { spawnSync } from 'node:child_process';
import { SPEED_TARGETS_VARIABLE } from '../speed-target.ts';

const SCENARIOS = [
  'e2e/zones',
  'e2e/global-dns.long',
  'acceptance/protection.long',
  'acceptance/power-cuts.long',
];

const files = SCENARIOS.map((name) => `dist/tests/${name}.test.js`);
const { status } = spawnSync(
  process.execPath,
  ['node_modules/mocha/bin/mocha.js', ...files, ...process.argv.slice(2)],
  {
    stdio: 'inherit',
    env: { ...process.env, [SPEED_TARGETS_VARIABLE]: '1' },
  },
);
console.log(JSON.stringify({ areTargetsMet: status === 0 }));
process.exitCode = status ?? 1;
