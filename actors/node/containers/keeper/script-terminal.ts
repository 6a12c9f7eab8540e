// A terminal without native modules: script(1) provides the pty, stty(1) sets its size.

import { execFile } from 'node:child_process';
import { existsSync, readdirSync, readFileSync, readlinkSync } from 'node:fs';

const terminalProgram = '/usr/bin/script';

/** Whether this machine can provide a terminal. */
export const hasTerminal = (): boolean => existsSync(terminalProgram);

export const noTerminal = `no terminal on this machine: ${terminalProgram} is missing; install util-linux or do without tty`;

const isLinux = process.platform === 'linux';

/**
 * Wraps a command so that it runs in a terminal. On Linux, script(1) takes a shell command, on BSD separate arguments.
 */
export const createTerminal = (command: readonly string[]): readonly string[] =>
  isLinux
    ? [terminalProgram, '-qefc', `exec ${command.map(quoted).join(' ')}`, '/dev/null']
    : [terminalProgram, '-q', '/dev/null', ...command];

/**
 * script(1) needs a moment to create its terminal (seconds on a busy machine), but clients send the size at once. So
 * setting the size is retried this many times.
 */
const RESIZE_TRIES = 200;
const RESIZE_RETRY_MS = 50;

/**
 * Terminals that are being resized, by pid, with the next size. They are resized one after the other, since of two
 * concurrent calls the older one might take effect last.
 */
const wanted = new Map<number, readonly [columns: number, rows: number] | undefined>();

/** `pid` is the pid of the script(1) process that `createTerminal`'s command started. */
export function resizeTerminal(pid: number, columns: number, rows: number): void {
  if (!isLinux) return;
  const isUnderWay = wanted.has(pid);
  wanted.set(pid, [columns, rows]);
  if (!isUnderWay) applySize(pid, RESIZE_TRIES);
}

function applySize(pid: number, tries: number): void {
  const size = wanted.get(pid);
  const terminal = size === undefined ? undefined : terminalOf(pid);
  if (size !== undefined && terminal === undefined && tries > 1) {
    setTimeout(() => applySize(pid, tries - 1), RESIZE_RETRY_MS).unref();
    return;
  }
  if (size === undefined || terminal === undefined) {
    wanted.delete(pid);
    return;
  }
  wanted.set(pid, undefined);
  const args = ['cols', String(size[0]), 'rows', String(size[1])];
  // An error means that the terminal no longer exists.
  execFile('stty', ['-F', terminal, ...args], () => applySize(pid, RESIZE_TRIES));
}

/** Quotes a word for a POSIX shell. */
export function quoted(word: string): string {
  return `'${word.replaceAll("'", `'\\''`)}'`;
}

/** The terminal of the command that script runs, which is the standard input of its child. */
function terminalOf(scriptPid: number): string | undefined {
  for (const pid of childrenOf(scriptPid)) {
    try {
      const target = readlinkSync(`/proc/${pid}/fd/0`);
      if (target.startsWith('/dev/pts/')) return target;
    } catch {
      // The process has ended meanwhile; try the next one.
    }
  }
  return undefined;
}

function childrenOf(pid: number): readonly string[] {
  try {
    return readdirSync(`/proc/${pid}/task`).flatMap((task) =>
      readFileSync(`/proc/${pid}/task/${task}/children`, 'latin1').trim().split(' '),
    );
  } catch {
    // The script(1) process has exited.
    return [];
  }
}
