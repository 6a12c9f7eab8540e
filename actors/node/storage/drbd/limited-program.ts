// Runs one command of a DRBD step. The timeout is fixed, and an error names the command.

import { failed, SkeinError } from '../../../../runtime/index.ts';
import type { Result } from '../../../../runtime/index.ts';
import { runWithin } from '../../containers/volumes/disk/limited-program.ts';

/** Errors: timeout, unavailable. `input` goes to standard input, for secrets. */
export async function runLimited(
  program: string,
  args: readonly string[],
  timeoutMs: number,
  input?: Buffer,
): Promise<Result<string>> {
  const result = await runWithin(timeoutMs, program, args, { input, isIdleTimeout: false });
  if (result.ok) return result;
  const { code, message } = result.error;
  const why = `${program.split('/').at(-1)} ${args[0]}: ${message}`;
  return failed(new SkeinError(code === 'timeout' ? code : 'unavailable', why));
}
