// Runs commands for the scripts in this folder. A failure ends the script with a message.

import { spawnSync } from 'node:child_process';

/** @param {string} message @returns {never} */
export function stop(message) {
  console.error(`skein: ${message}`);
  process.exit(1);
}

/** @param {string} command @param {string[]} args @returns {string} its standard output */
export function run(command, args) {
  const done = spawnSync(command, args, { encoding: 'utf8' });
  if (done.status === 0) return done.stdout;
  return stop(`\`${command} ${args.join(' ')}\` failed: ${done.error?.message ?? done.stderr}`);
}
