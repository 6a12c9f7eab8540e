// Runs programs of the machine for a limited time. One that waits for a device cannot be killed, so nobody waits for its end.

import { spawn } from 'node:child_process';
import { failed, ok, SkeinError } from '../../../../runtime/index.ts';
import type { Result } from '../../../../runtime/index.ts';

/** Not every peer is started with those for administrators. */
const PROGRAM_PLACES = '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin';
const SAID_LIMIT = 4_096;

/**
 * Resolves with its output. The message of an error has the last words of the program. `input` is for what nobody else
 * may see.
 */
export function runLimited(
  program: string,
  words: readonly string[],
  limitMs: number,
  input?: Buffer,
): Promise<Result<string>> {
  return new Promise((resolve) => {
    const env = { ...process.env, PATH: PROGRAM_PLACES, LC_ALL: 'C' };
    const child = spawn(program, words, { env });
    // It may end before it has read all.
    child.stdin.on('error', () => undefined).end(input);
    let out = '';
    let wrong = '';
    child.stdout.setEncoding('utf8').on('data', (text: string) => {
      if (out.length < SAID_LIMIT) out += text;
    });
    child.stderr.setEncoding('utf8').on('data', (text: string) => {
      wrong = (wrong + text).slice(-SAID_LIMIT);
    });
    const refuse = (code: 'unavailable' | 'timeout', why: string): void => {
      clearTimeout(timer);
      resolve(failed(new SkeinError(code, `${program.split('/').at(-1)} ${words[0]}: ${why}`)));
    };
    const timer = setTimeout(() => {
      child.kill('SIGKILL');
      child.unref();
      child.stdout.destroy();
      child.stderr.destroy();
      refuse('timeout', `no end after ${limitMs / 1_000} s`);
    }, limitMs);
    child.once('error', ({ message }) => refuse('unavailable', message));
    child.once('close', (code) => {
      if (code !== 0) {
        const said = wrong.trim().split('\n').slice(-2).join(' ');
        return refuse('unavailable', said === '' ? `it ended with ${code}` : said);
      }
      clearTimeout(timer);
      resolve(ok(out));
    });
  });
}
