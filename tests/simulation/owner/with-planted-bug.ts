// Runs the owner's runner in a child process whose modules have a planted bug.

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { fileURLToPath } from 'node:url';
import { withSourceEdits } from '../source-edit.ts';
import { PLANTED_BUGS } from './planted-bugs.ts';

const RUNNER = fileURLToPath(new URL('../run.js', import.meta.url));

/** `flags` are those of `npm run simulate`. Resolves with whether all sequences passed. */
export async function runWithPlantedBug(
  name: string,
  flags: readonly string[],
  print: (text: string) => void,
): Promise<boolean> {
  const bug = PLANTED_BUGS.find((planted) => planted.name === name);
  if (bug === undefined) {
    const names = PLANTED_BUGS.map((planted) => planted.name).join(', ');
    throw new Error(`there is no planted bug "${name}": use one of ${names}`);
  }
  const child = spawn(process.execPath, [...process.execArgv, RUNNER, ...flags], {
    env: withSourceEdits(bug.edits),
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  child.stdout.setEncoding('utf8').on('data', print);
  await once(child, 'close');
  return child.exitCode === 0;
}
