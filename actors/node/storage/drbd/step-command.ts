// Runs one command of a DRBD step. The timeout is fixed, and an error names the command.

import { failed, SkeinError, type Result } from '../../../../runtime/index.ts';
import { runSystemTool } from '../../containers/volumes/disk/system-tool.ts';

/** Errors: timeout, unavailable. `input` goes to standard input, for secrets. */
export async function runStepCommand(
  program: string,
  args: readonly string[],
  timeoutMs: number,
  input?: Buffer,
): Promise<Result<string>> {
  const result = await runSystemTool(timeoutMs, program, args, { input, isIdleTimeout: false });
  if (result.ok) return result;
  const { code, message } = result.error;
  const why = `${program.split('/').at(-1)} ${args[0]}: ${message}`;
  return failed(new SkeinError(code === 'timeout' ? code : 'unavailable', why));
}
