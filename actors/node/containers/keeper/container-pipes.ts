// The standard streams of a container: named pipes in its directory, so that the next keeper can open them again.
//
// The container has its ends open for both reading and writing. So when its keeper dies, it gets neither SIGPIPE nor
// the end of its input, and what it writes waits in the pipe.

import { execFileSync } from 'node:child_process';
import { chownSync, closeSync, constants, existsSync, openSync } from 'node:fs';
import { Socket } from 'node:net';
import { join } from 'node:path';
import type { Readable, Writable } from 'node:stream';
import type { KeeperConfig, ProcessConfig } from './keeper-protocol.ts';

const { O_NONBLOCK, O_RDONLY, O_RDWR, O_WRONLY } = constants;

/** The keeper's ends of a container's pipes. */
export interface ContainerPipes {
  /** Undefined when the container has no input, or has closed it. */
  readonly stdin: Writable | undefined;
  readonly stdout: Readable;
  readonly stderr: Readable;
}

/** The container's ends, as `spawn` takes them. */
export type ContainerEnds = ['ignore' | number, number, number];

/**
 * Creates the pipes and calls `start` with the container's ends, which stay open until `start` returns. Throws when the
 * pipes cannot be created.
 */
export function withNewPipes<T>(
  directory: string,
  config: ProcessConfig,
  user: KeeperConfig['user'],
  start: (ends: ContainerEnds) => T,
): T {
  // A terminal needs an input stream, even if nobody writes to it.
  const hasInput = config.stdin === true || config.tty === true;
  const names = [...(hasInput ? ['stdin'] : []), 'stdout', 'stderr'];
  execFileSync('mkfifo', ['-m', '600', ...names], {
    cwd: directory,
    env: { PATH: `/usr/bin:/bin:${process.env['PATH']}` },
    stdio: 'pipe',
  });
  const opened: number[] = [];
  const open = (name: string, flags: number): number => {
    const path = join(directory, name);
    // Programs reopen their streams as /dev/stdout, which only the pipe's owner may do.
    if (user !== undefined) chownSync(path, user.uid, user.gid);
    opened.push(openSync(path, flags));
    return opened.at(-1)!;
  };
  try {
    // With `stdinOnce` the keeper must be the only writer, so that the input can end with its first client.
    const reading = config.stdinOnce === true ? O_RDONLY | O_NONBLOCK : O_RDWR;
    const stdin = hasInput ? open('stdin', reading) : 'ignore';
    return start([stdin, open('stdout', O_RDWR), open('stderr', O_RDWR)]);
  } finally {
    opened.forEach((end) => closeSync(end));
  }
}

/** False for a container that a keeper of the first release has started. */
export const hasPipes = (directory: string): boolean => existsSync(join(directory, 'stdout'));

export function openPipes(directory: string): ContainerPipes {
  const open = (name: string, isRead: boolean): Socket => {
    const fd = openSync(join(directory, name), (isRead ? O_RDONLY : O_WRONLY) | O_NONBLOCK);
    // A process may end before it has read its input, and the end of its output is handled. Neither is an error.
    return new Socket({ fd, readable: isRead, writable: !isRead }).on('error', () => {});
  };
  const input = (): Socket | undefined => {
    try {
      return open('stdin', false);
    } catch {
      // There is no such pipe, or nobody reads it.
      return undefined;
    }
  };
  return { stdin: input(), stdout: open('stdout', true), stderr: open('stderr', true) };
}

export function closePipes({ stdin, stdout, stderr }: ContainerPipes): void {
  for (const pipe of [stdin, stdout, stderr]) pipe?.destroy();
}
