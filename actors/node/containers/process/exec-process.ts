// Runs a command in a pod's container: with its user, environment and directory, in a session of its own.

import { spawn, type ChildProcess, type ChildProcessWithoutNullStreams } from 'node:child_process';
import { constants } from 'node:os';
import { PassThrough, type Readable } from 'node:stream';
import type { PodUser } from '../volumes/volume-disk.ts';
import { asSkeinError, failed, ok, SkeinError, type Result } from '../../../../runtime/index.ts';
import type { ExecOptions, ExecSession } from '../../../objects/containers/pod-streams.ts';
import { enterCgroup } from '../keeper/cgroup.ts';
import { spawnUnprotected } from '../../../objects/containers/processes/peer-protection.ts';
import { kill } from '../keeper/stray-processes.ts';
import type { ProcessConfig } from '../keeper/keeper-protocol.ts';
import {
  createTerminal,
  hasTerminal,
  noTerminal,
  resizeTerminal,
} from '../keeper/script-terminal.ts';
import { ROOT_VARIABLE } from './mount-links.ts';

/**
 * Spawning blocks until the child has entered its working directory. A directory in a volume may be on a hung disk, so
 * the child changes to it by itself.
 */
function startOf(
  { workingDirectory, environment }: ProcessConfig,
  argv: readonly string[],
): { readonly cwd: string; readonly words: readonly string[] } {
  const volumes = environment[ROOT_VARIABLE];
  return volumes !== undefined && workingDirectory.startsWith(`${volumes}/`)
    ? { cwd: '/', words: ['/bin/sh', '-c', 'cd -- "$0" && exec "$@"', workingDirectory, ...argv] }
    : { cwd: workingDirectory, words: argv };
}

/** Node drops the output of a child that exits before it is read. This stream buffers it. */
function bufferOutput(output: Readable): Readable {
  const keeping = new PassThrough();
  output.once('close', () => keeping.end());
  return output.pipe(keeping, { end: false });
}

/** The session ends with the command; `kill` ends all of its processes. */
export function execProcess(
  config: ProcessConfig,
  variables: Readonly<Record<string, string>>,
  user: PodUser | undefined,
  options: ExecOptions,
): Result<ExecSession> {
  if (options.command.length === 0) {
    return failed(new SkeinError('invalid', 'exec needs a command'));
  }
  if (options.tty && !hasTerminal()) {
    return failed(new SkeinError('unsupported', noTerminal));
  }
  const argv = options.tty ? createTerminal(options.command) : options.command;
  const { cwd, words: own } = startOf(config, argv);
  const [program, ...rest] = own;
  let child: ChildProcessWithoutNullStreams;
  try {
    child = spawnUnprotected(
      () =>
        spawn(program!, rest, {
          cwd,
          env: { ...config.environment, ...variables, ...(options.tty ? { TERM: 'xterm' } : {}) },
          detached: true,
          stdio: ['pipe', 'pipe', 'pipe'],
          ...(config.rights?.user ?? user),
        }),
      config.oomScoreAdjust,
    );
  } catch (error) {
    // Some arguments cannot be passed to any program, such as those with a NUL character.
    const why = `exec: ${asSkeinError(error).message}`;
    return failed(new SkeinError('invalid', why, {}, error));
  }
  const exited = new Promise<Result<number>>((resolve) => {
    child.on('error', (error) => {
      const why = `exec: "${options.command[0]}": ${error.message}`;
      resolve(failed(new SkeinError('invalid', why, { program: program! }, error)));
    });
    child.on('close', (code, signal) => {
      resolve(ok(code ?? 128 + (signal === null ? 0 : constants.signals[signal])));
    });
  });
  // Node creates no streams if it has run out of file descriptors.
  if ((child as Partial<ChildProcess>).stdin === undefined) {
    const why = 'exec: this peer has no file descriptors left: raise its limit (ulimit -n)';
    return failed(new SkeinError('unavailable', why));
  }
  if (config.group !== undefined && child.pid !== undefined) {
    try {
      enterCgroup(config.group.path, child.pid);
    } catch {
      // The command or its container has ended already.
    }
  }
  // A command may end before it has read its input, and a pipe may break. Neither is an error, because the exit is
  // reported.
  for (const stream of [child.stdin, child.stdout, child.stderr]) stream.on('error', () => {});
  if (!options.stdin && !options.tty) child.stdin.end();
  return ok({
    stdin: child.stdin,
    stdout: bufferOutput(child.stdout),
    stderr: bufferOutput(child.stderr),
    resize: (columns, rows) => {
      if (options.tty && child.pid !== undefined) resizeTerminal(child.pid, columns, rows);
    },
    exited,
    kill: () => {
      if (child.pid !== undefined && child.exitCode === null) kill(-child.pid, 'SIGKILL');
      // Output that nobody reads any more would keep the pipes open.
      child.stdout.unpipe().resume();
      child.stderr.unpipe().resume();
    },
  });
}
