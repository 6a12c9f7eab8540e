// Runs a program with a timeout. A process blocked on a device cannot be killed, so its exit is not awaited.

import { spawn } from 'node:child_process';
import { failed, ok, SkeinError } from '../../../../runtime/index.ts';
import type { Result } from '../../../../runtime/index.ts';

/** A peer's own PATH may lack the sbin directories. */
const PROGRAM_PATH = '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin';
const OUTPUT_LIMIT = 4_096;

/**
 * Resolves with the program's output. An error's message has the end of the output. `input` goes to stdin, for secrets.
 */
export function runLimited(
  program: string,
  words: readonly string[],
  limitMs: number,
  input?: Buffer,
): Promise<Result<string>> {
  return new Promise((resolve) => {
    const env = { ...process.env, PATH: PROGRAM_PATH, LC_ALL: 'C' };
    const child = spawn(program, words, { env });
    // The program may exit before it has read all input.
    child.stdin.on('error', () => undefined).end(input);
    let out = '';
    let wrong = '';
    child.stdout.setEncoding('utf8').on('data', (text: string) => {
      if (out.length < OUTPUT_LIMIT) out += text;
    });
    child.stderr.setEncoding('utf8').on('data', (text: string) => {
      wrong = (wrong + text).slice(-OUTPUT_LIMIT);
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
