// Runs another program to its end, with a timeout, and collects its output.
//
// A process that is blocked on a disk or a server cannot always be killed. After a timeout it is therefore abandoned:
// its exit is not awaited, and it does not keep this process alive.

import { spawn } from 'node:child_process';
import { failed, ok, SkeinError, type Result } from './errors.ts';

const STDOUT_LIMIT_BYTES = 64 * 1024 ** 2;
/** Only the end of a longer error output is retained. */
const STDERR_LIMIT = 16 * 1_024;

export interface ProgramOptions {
  /** Default: none. */
  readonly timeoutMs?: number;
  /** Restarts the timeout whenever the program writes to its standard output. */
  readonly isIdleTimeout?: boolean;
  /** Standard input. Unlike an argument, it is hidden from other users. */
  readonly input?: string | Buffer | undefined;
  /** Added to the environment of this process. The locale is C, so that output can be parsed. */
  readonly env?: Readonly<Record<string, string | undefined>>;
  readonly cwd?: string | undefined;
  readonly argv0?: string;
  /** Called once the process is gone, which may be long after a timeout. */
  readonly onExit?: (() => void) | undefined;
  /** Receives both outputs as they are written. Standard output is then not collected. */
  readonly onOutput?: (text: string) => void;
  /** Sends SIGTERM to the program and its children. Their exit is awaited, so that they can clean up. */
  readonly signal?: AbortSignal;
}

export interface ProgramExit {
  /** -1 if a signal ended the program. */
  readonly exitCode: number;
  readonly stdout: Buffer;
  readonly stderr: string;
}

/**
 * Returns the standard output of a program that succeeds. Errors: those of `captureProgram`, and unavailable with the
 * program's error output as the message and `exitCode` in the details.
 */
export async function runProgram(
  program: string,
  args: readonly string[],
  options: ProgramOptions = {},
): Promise<Result<string>> {
  const exit = await captureProgram(program, args, options);
  if (!exit.ok) return exit;
  const { exitCode, stdout, stderr } = exit.value;
  if (exitCode === 0) return ok(stdout.toString());
  const output = stderr.trim() || stdout.subarray(-STDERR_LIMIT).toString().trim();
  const lines = output.split('\n').flatMap((line) => line.trim() || []);
  const message = lines.join('; ') || `${program} exited with code ${exitCode}`;
  return failed(new SkeinError('unavailable', message, { exitCode }));
}

/** Succeeds whatever the exit code is. Errors: not-found (no such program), timeout, too-large, unavailable. */
export function captureProgram(
  program: string,
  args: readonly string[],
  options: ProgramOptions = {},
): Promise<Result<ProgramExit>> {
  const { timeoutMs, isIdleTimeout, input, env, cwd, argv0, onExit, onOutput, signal } = options;
  return new Promise((resolve) => {
    const child = spawn(program, args, {
      // In its own process group, so that its children are killed with it.
      detached: true,
      env: { ...process.env, LC_ALL: 'C', ...env },
      cwd,
      argv0,
    });
    const chunks: Buffer[] = [];
    let bytes = 0;
    let stderr = '';
    const terminate = (): void => killGroup(child.pid, 'SIGTERM');
    signal?.addEventListener('abort', terminate);
    if (signal?.aborted === true) terminate();
    const settle = (result: Result<ProgramExit>): void => {
      clearTimeout(timer);
      signal?.removeEventListener('abort', terminate);
      // The streams are missing if the process could not be created.
      for (const stream of child.stdio ?? []) stream?.destroy();
      child.unref();
      resolve(result);
    };
    const abort = (code: 'timeout' | 'too-large', message: string): void => {
      killGroup(child.pid, 'SIGKILL');
      settle(failed(new SkeinError(code, [message, stderr.trim()].filter(Boolean).join(': '))));
    };
    const timer =
      timeoutMs === undefined
        ? undefined
        : setTimeout(
            () => abort('timeout', `${program} timed out after ${timeoutMs / 1_000} s`),
            timeoutMs,
          );
    child.on('error', (error) => settle(failed(spawnError(program, error))));
    child.once('exit', () => onExit?.());
    child.once('close', (code) =>
      settle(ok({ exitCode: code ?? -1, stdout: Buffer.concat(chunks), stderr })),
    );
    // The program may exit before it has read all input.
    child.stdin?.on('error', () => undefined).end(input);
    child.stderr?.setEncoding('utf8').on('data', (text: string) => {
      stderr = (stderr + text).slice(-STDERR_LIMIT);
      onOutput?.(text);
    });
    if (onOutput !== undefined) {
      child.stdout?.setEncoding('utf8').on('data', onOutput);
      return;
    }
    child.stdout?.on('data', (chunk: Buffer) => {
      if (isIdleTimeout === true) timer?.refresh();
      chunks.push(chunk);
      bytes += chunk.length;
      if (bytes <= STDOUT_LIMIT_BYTES) return;
      abort('too-large', `${program} printed more than ${STDOUT_LIMIT_BYTES} bytes`);
    });
  });
}

const spawnError = (program: string, error: NodeJS.ErrnoException): SkeinError =>
  error.code === 'ENOENT'
    ? new SkeinError('not-found', `the program ${program} is not installed on this machine`)
    : new SkeinError('unavailable', error.message);

function killGroup(pid: number | undefined, signal: NodeJS.Signals): void {
  try {
    if (pid !== undefined) process.kill(-pid, signal);
  } catch {
    // The process has just exited.
  }
}
