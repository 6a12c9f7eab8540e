// Starts a small helper program that outlives the peer.

import { spawn, type ChildProcess, type IOType } from 'node:child_process';
import { closeSync, openSync } from 'node:fs';
import { join } from 'node:path';
import { asSkeinError, failed, ok, SkeinError, type Result } from '../../../../runtime/index.ts';
import {
  KEEPER_SCORE,
  spawnUnprotected,
} from '../../../objects/containers/processes/peer-protection.ts';

/**
 * These Node options keep the program's own memory near 7 MB. They are in its environment, because a single executable
 * takes none as arguments; its watchdog shell inherits them that way too. A pool of 0 would mean a thread per core.
 */
const SMALL = '--max-old-space-size=16 --max-semi-space-size=1 --v8-pool-size=1 --no-warnings';

/** If the program reports nothing for this long, its start has failed. */
const START_TIMEOUT_MS = 10_000;

export interface DetachedProgram {
  /** The program's name in messages and in its error file: `keeper` writes to keeper.err. */
  readonly what: string;
  readonly program: string;
  readonly words: readonly string[];
  /** The working directory. */
  readonly directory: string;
}

/** Resolves once the program reports its start, or exits because another instance of it is already running. */
export async function launchDetached(plan: DetachedProgram): Promise<Result<void>> {
  try {
    return await waitForStart(plan, start(plan));
  } catch (error) {
    return failed(asSkeinError(error));
  }
}

/**
 * Starts a shell that becomes the program when this process ends in any way, or when the returned function is called.
 * The program is not started if its directory then has no symbolic link.
 */
export function launchAfterExit(plan: DetachedProgram): () => void {
  const script = `read -r line; for file in *; do [ -L "$file" ] && exec "$@"; done`;
  const shell = start(plan, ['sh', '-c', script, `skein-${plan.what}`], ['pipe', 'ignore']);
  shell.on('error', () => undefined).unref();
  return () => shell.stdin?.destroy();
}

function start(
  { what, program, words, directory }: DetachedProgram,
  wrapper: readonly string[] = [],
  streams: readonly IOType[] = ['ignore', 'pipe'],
): ChildProcess {
  const [command, ...args] = [...wrapper, process.execPath, program, ...words];
  const errors = openSync(join(directory, `${what}.err`), 'a', 0o600);
  try {
    return spawnUnprotected(
      () =>
        spawn(command!, args, {
          cwd: directory,
          detached: true,
          stdio: [...streams, errors],
          env: { PATH: process.env['PATH'], NODE_OPTIONS: SMALL, UV_THREADPOOL_SIZE: '1' },
        }),
      KEEPER_SCORE,
    );
  } finally {
    closeSync(errors);
  }
}

function waitForStart(
  { what, directory }: DetachedProgram,
  child: ChildProcess,
): Promise<Result<void>> {
  child.unref();
  return new Promise((resolve) => {
    const settle = (result: Result<void>): void => {
      clearTimeout(limit);
      child.stdout?.destroy();
      resolve(result);
    };
    const fail = (why: string): void =>
      settle(
        failed(
          new SkeinError('unavailable', `failed to start the ${what} in ${directory}: ${why}`),
        ),
      );
    const limit = setTimeout(
      () => fail(`no response within ${START_TIMEOUT_MS} ms`),
      START_TIMEOUT_MS,
    );
    child.on('error', (error) => fail(error.message));
    // There is no stream if the process has run out of file descriptors. An error event follows then.
    child.stdout?.on('error', () => undefined).once('data', () => settle(ok(undefined)));
    child.once('exit', (code) => {
      if (code === 0) settle(ok(undefined));
      else fail(`it exited with code ${code}; see ${what}.err in that directory`);
    });
  });
}
