// Waits for a child process's first output, and reports why if there is none.

import type { ChildProcess } from 'node:child_process';
import { HANG_MS } from './timeouts.ts';

/** Resolves at the first output. Rejects with the error output if the process exits first or prints nothing. */
export function untilFirstWords(child: ChildProcess): Promise<void> {
  let complaints = '';
  child.stderr?.on('data', (chunk) => (complaints += String(chunk)));
  let late: NodeJS.Timeout;
  return new Promise<void>((resolve, reject) => {
    const fail = (what: string): void =>
      reject(new Error(`${child.spawnargs.join(' ')} ${what}: ${complaints}`));
    late = setTimeout(() => fail(`said nothing in ${HANG_MS} ms`), HANG_MS);
    child.once('error', reject);
    child.once('close', (code, signal) => fail(`ended with ${code ?? signal} before any output`));
    child.stdout!.once('data', () => resolve());
  }).finally(() => clearTimeout(late));
}
