// Runs a program with a timeout, which is either fixed or restarted whenever the program prints something.
//
// A process that is blocked on a server or a disk cannot always be killed. It is then abandoned, and blocks nothing.

import { spawn } from 'node:child_process';
import { failed, ok, SkeinError } from '../../../../../runtime/index.ts';
import type { Result } from '../../../../../runtime/index.ts';

/** How much of its output is retained. */
const OUTPUT_LIMIT = 16 * 1_024;

/** Not every user has the sbin directories in PATH, and not every peer is started with a PATH. */
const SYSTEM_PATH = '/usr/local/sbin:/usr/sbin:/sbin:/usr/bin:/bin';

/**
 * Returns the program's output. Errors: not-found (no such program), timeout, and unavailable with its output and
 * `exitCode` in the details. `ended` is called once the process is gone, which may be long after a timeout.
 */
export function runWithin(
  limitMs: number,
  program: string,
  words: readonly string[],
  ended: () => void = () => undefined,
): Promise<Result<string>> {
  return new Promise((resolve) => {
    const child = spawn(program, words, {
      // In its own process group, so that its children are killed with it.
      detached: true,
      stdio: ['ignore', 'pipe', 'pipe'],
      env: { PATH: [process.env['PATH'], SYSTEM_PATH].filter(Boolean).join(':'), LC_ALL: 'C' },
    });
    let output = '';
    let errors = '';
    child.once('exit', ended);
    child.stdout.on('data', (chunk: Buffer) => {
      timer.refresh();
      output = (output + chunk.toString()).slice(0, OUTPUT_LIMIT);
    });
    child.stderr.on('data', (chunk: Buffer) => {
      errors = (errors + chunk.toString()).slice(0, OUTPUT_LIMIT);
    });
    const settle = (outcome: Result<string>): void => {
      clearTimeout(timer);
      for (const stream of [child.stdout, child.stderr]) stream.destroy();
      child.unref();
      resolve(outcome);
    };
    const timer = setTimeout(() => {
      killGroup(child.pid);
      const why = `${program} did not end within ${limitMs / 1_000} s: ${errors.trim()}`;
      settle(failed(new SkeinError('timeout', why.replace(/: $/, ''))));
    }, limitMs);
    child.on('error', (error: NodeJS.ErrnoException) => {
      const isMissing = error.code === 'ENOENT';
      const why = isMissing ? `there is no program ${program} on this machine` : error.message;
      settle(failed(new SkeinError(isMissing ? 'not-found' : 'unavailable', why)));
    });
    child.once('close', (exitCode) => {
      if (exitCode === 0) return settle(ok(output));
      const said = (errors.trim() || output.trim()).replaceAll(/\s*\n\s*/g, '; ');
      const why = said === '' ? `${program} ended with code ${exitCode}` : said;
      settle(failed(new SkeinError('unavailable', why, { exitCode: exitCode ?? -1 })));
    });
  });
}

function killGroup(pid: number | undefined): void {
  try {
    if (pid !== undefined) process.kill(-pid, 'SIGKILL');
  } catch {
    // It has just ended.
  }
}
