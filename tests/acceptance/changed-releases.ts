// Release archives that differ from this checkout's by one statement, which runs first in the executable.

import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { shell } from './shell.ts';

/** The statement replaces this comment, so that no offset in the executable changes. */
const COMMENT = readFileSync('scripts/single-file.cjs', 'utf8').split('\n')[0]!;

export const STATEMENTS = {
  sound: '/* The next release. */',
  later: '/* The release after the next. */',
  last: '/* The last release. */',
  crashing: "if (process.argv[2] === 'up') process.abort();",
  hanging:
    "if (process.argv[2] === 'up') Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0);",
} as const;

/** Writes NAME.tar.gz into `home`, whose `bin/skein` is the executable of this checkout. */
export async function writeChangedRelease(
  home: string,
  name: keyof typeof STATEMENTS,
): Promise<void> {
  const executable = readFileSync(join(home, 'bin/skein'));
  const at = executable.indexOf(COMMENT);
  assert.ok(at >= 0 && STATEMENTS[name].length <= COMMENT.length);
  executable.write(STATEMENTS[name].padEnd(COMMENT.length), at);
  const folder = `skein-9.0.0-${name}`;
  await shell(`mkdir ${folder}`, { cwd: home });
  writeFileSync(join(home, folder, 'skein'), executable, { mode: 0o755 });
  await shell(`tar -c ${folder} | gzip -1 > ${name}.tar.gz; rm -r ${folder}`, { cwd: home });
}
