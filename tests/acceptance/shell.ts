// Runs programs and shell scripts for the acceptance tests.

import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { commandsInScript, recordCommand } from '../command-coverage/command-log.ts';

export interface CommandResult {
  readonly code: number | null;
  /** Standard output and standard error, as a terminal would show them. */
  readonly output: string;
}

interface ShellOptions {
  readonly cwd?: string;
  readonly env?: Readonly<Record<string, string>>;
  /** The command prefix before `sh` that runs it elsewhere, such as in another namespace. */
  readonly inside?: readonly string[];
}

export async function tryShell(
  script: string,
  { cwd, env, inside = [] }: ShellOptions = {},
): Promise<CommandResult> {
  const [program, ...words] = [...inside, 'sh', '-ec', `exec 2>&1\n${script}`];
  const child = spawn(program, words, {
    cwd,
    env: { ...process.env, ...env },
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  let output = '';
  for (const stream of [child.stdout, child.stderr]) {
    stream.setEncoding('utf8').on('data', (text: string) => (output += text));
  }
  const [code] = (await once(child, 'close')) as [number | null];
  for (const words of commandsInScript(script)) recordCommand(words, code);
  return { code, output };
}

/** Resolves with the output, and fails the test unless the script succeeds. */
export async function shell(script: string, options: ShellOptions = {}): Promise<string> {
  const { code, output } = await tryShell(script, options);
  assert.equal(code, 0, `exit code ${code} of:\n${script}\n${output}`);
  return output;
}
