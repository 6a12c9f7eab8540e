// The first process of a container, which leads its session and process group: started by this keeper, or left by one
// that died.

import type { ChildProcess } from 'node:child_process';
import { existsSync } from 'node:fs';
import { constants } from 'node:os';
import { join } from 'node:path';
import type { ContainerExit } from '../driver/container-driver.ts';
import { spawnConfined } from './confined-spawn.ts';
import { closePipes, hasPipes, openPipes, withNewPipes } from './container-pipes.ts';
import type { ContainerEnds, ContainerPipes } from './container-pipes.ts';
import type { KeeperConfig, ProcessConfig, StartRecord } from './keeper-protocol.ts';
import { identityOf, isAlive } from './process-identity.ts';
import { readRecordIfWhole, writeRecord } from './record-file.ts';
import { createTerminal } from './script-terminal.ts';
import { INSTANCE_VARIABLE } from './stray-processes.ts';

/**
 * Only the parent is notified when a process exits, so a keeper that adopted a process polls this often. Without /proc,
 * each poll runs `ps`.
 */
const POLL_INTERVAL_MS = process.platform === 'linux' ? 100 : 1_000;

/** The exit code that Kubernetes shows when a program could not be started. */
const START_ERROR_CODE = 128;

export type Ending = Pick<ContainerExit, 'exitCode' | 'signal' | 'reason' | 'message'>;

export const UNKNOWN_ENDING: Ending = {
  exitCode: 137,
  signal: 9,
  reason: 'ContainerStatusUnknown',
  message:
    'the keeper or the machine stopped while the container ran, so its exit status is unknown',
};

export interface FirstProcess {
  readonly startedAtMs: number;
  /** Undefined when the process could not be started. */
  readonly running: { readonly pid: number; readonly pipes: ContainerPipes } | undefined;
  readonly ended: Promise<Ending>;
}

export function startFirstProcess(
  keeper: KeeperConfig,
  directory: string,
  config: ProcessConfig,
  mark: string,
): FirstProcess {
  const startedAtMs = Date.now();
  const start = (stdio: ContainerEnds): FirstProcess => {
    const pipes = openPipes(directory);
    const notStarted = (why: Promise<NodeJS.ErrnoException>): FirstProcess => {
      closePipes(pipes);
      const ended = why.then((error) => startError(whyNotStarted(config, error)));
      return { startedAtMs, running: undefined, ended };
    };
    const child = spawnGroup(keeper, config, mark, stdio);
    if (child instanceof Error) return notStarted(Promise.resolve(child));
    const failure = new Promise<Error>((resolve) => child.on('error', resolve));
    if (child.pid === undefined) return notStarted(failure);
    recordStart(directory, child.pid, startedAtMs);
    const ended = new Promise<Ending>((resolve) =>
      child.on('exit', (code, signal) => resolve(endingOf(code, signal))),
    );
    return { startedAtMs, running: { pid: child.pid, pipes }, ended };
  };
  try {
    return withNewPipes(directory, config, config.rights?.user ?? keeper.user, start);
  } catch (error) {
    const why = `cannot create the output pipes in ${directory}: ${(error as Error).message}`;
    return { startedAtMs, running: undefined, ended: Promise.resolve(startError(why)) };
  }
}

export const startRecordIn = (directory: string): StartRecord | undefined =>
  readRecordIfWhole(join(directory, 'started.json')) as StartRecord | undefined;

/** Undefined when the process has ended, or its output cannot be reached. */
export function leftFirstProcess(directory: string): FirstProcess | undefined {
  const started = startRecordIn(directory);
  if (started === undefined || !isAlive(started.process) || !hasPipes(directory)) return undefined;
  const ended = new Promise<Ending>((resolve) => {
    const poll = (): void => {
      if (isAlive(started.process)) setTimeout(poll, POLL_INTERVAL_MS);
      else resolve(UNKNOWN_ENDING);
    };
    poll();
  });
  const running = { pid: started.process.pid, pipes: openPipes(directory) };
  return { startedAtMs: started.startedAtMs, running, ended };
}

/**
 * Runs an additional command in the container. The command has the container's marker variable in its environment, so
 * it is killed with the container.
 */
export const runBeside = (
  keeper: KeeperConfig,
  config: ProcessConfig,
  mark: string,
): Promise<void> =>
  new Promise((resolve, reject) => {
    const child = spawnGroup(keeper, { ...config, tty: false }, mark, 'ignore');
    if (child instanceof Error) reject(child);
    else child.on('error', reject).on('exit', () => resolve());
  });

function spawnGroup(
  keeper: KeeperConfig,
  config: ProcessConfig,
  mark: string,
  stdio: ContainerEnds | 'ignore',
): ChildProcess | Error {
  const isTerminal = config.tty === true;
  try {
    return spawnConfined(isTerminal ? createTerminal(config.command) : config.command, config, {
      cwd: config.workingDirectory,
      env: {
        ...(isTerminal ? { TERM: 'xterm' } : {}),
        ...config.environment,
        [INSTANCE_VARIABLE]: mark,
      },
      // The process gets a session of its own, so that signals can be sent to its group by its pid.
      detached: true,
      stdio: stdio === 'ignore' ? ['ignore', 'ignore', 'ignore'] : stdio,
      ...keeper.user,
    });
  } catch (error) {
    return error as Error;
  }
}

function recordStart(directory: string, pid: number, startedAtMs: number): void {
  const identity = identityOf(pid);
  // The process may have exited already; then its exit status is reported instead.
  if (identity === undefined) return;
  try {
    writeRecord(join(directory, 'started.json'), {
      process: identity,
      startedAtMs,
    } satisfies StartRecord);
  } catch {
    // The disk is full. The container runs anyway, and can be found by the marker variable in its environment.
  }
}

function whyNotStarted(config: ProcessConfig, error: NodeJS.ErrnoException): string {
  const [program] = config.command;
  if (!existsSync(config.workingDirectory)) {
    return `working directory "${config.workingDirectory}" does not exist on this machine`;
  }
  if (error.path?.startsWith('/sys/fs/cgroup/') === true) {
    return `cannot set up the container's cgroup: ${error.message}`;
  }
  if (error.code === 'ENOENT') {
    return `exec: "${program}": no such program on this machine (PATH is ${config.environment['PATH']})`;
  }
  if (error.code === 'EACCES') {
    return `exec: "${program}": permission denied: the pod's user must be able to reach and run it`;
  }
  return `exec: "${program}": ${error.message}`;
}

function startError(message: string): Ending {
  return { exitCode: START_ERROR_CODE, signal: 0, reason: 'StartError', message };
}

function endingOf(code: number | null, name: NodeJS.Signals | null): Ending {
  const signal = name === null ? 0 : constants.signals[name];
  const exitCode = code ?? 128 + signal;
  return { exitCode, signal, reason: exitCode === 0 ? 'Completed' : 'Error', message: '' };
}
