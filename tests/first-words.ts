// Waits for a program to say something, and tells why when it does not.

import type { ChildProcess } from 'node:child_process';
import { HANG_MS } from './timeouts.ts';

/** Resolves at its first output. Rejects with its complaints if it ends before, or stays silent. */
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
