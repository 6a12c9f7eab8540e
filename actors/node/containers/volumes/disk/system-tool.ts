// Runs the system's storage tools, such as mount, mkfs and iscsiadm.

import { runProgram, type ProgramOptions, type Result } from '../../../../../runtime/index.ts';

/** Not every user has the sbin directories in PATH, and not every peer is started with a PATH. */
const SYSTEM_PATH = '/usr/local/sbin:/usr/local/bin:/usr/sbin:/sbin:/usr/bin:/bin';

export const toolPath = (): string => [process.env['PATH'], SYSTEM_PATH].filter(Boolean).join(':');

/** Like `runProgram`. By default the timeout restarts whenever the program prints something. */
export const runSystemTool = (
  timeoutMs: number,
  program: string,
  args: readonly string[],
  options: Pick<ProgramOptions, 'input' | 'isIdleTimeout' | 'onExit'> = {},
): Promise<Result<string>> =>
  runProgram(program, args, {
    timeoutMs,
    isIdleTimeout: true,
    env: { PATH: toolPath() },
    ...options,
  });
