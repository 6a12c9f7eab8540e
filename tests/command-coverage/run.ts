// Fails unless every command has succeeded in the suites that wrote `SKEIN_COMMAND_LOG`. `.ci/run` ends with it.

import { readFileSync } from 'node:fs';
import { COMMAND_LOG_VARIABLE } from './command-log.ts';
import { missingCommands } from './missing-commands.ts';

const log = process.env[COMMAND_LOG_VARIABLE];
if (log === undefined)
  throw new Error(`set ${COMMAND_LOG_VARIABLE} to a file, for the suites and for this check`);
const missing = missingCommands(readFileSync(log, 'utf8'));
for (const name of missing)
  console.log(`\`skein ${name}\` has not succeeded in any test: add one.`);
console.log(
  missing.length === 0
    ? '1 passed, 0 failed, 0 skipped'
    : `0 passed, ${missing.length} failed, 0 skipped`,
);
process.exitCode = missing.length === 0 ? 0 : 1;
