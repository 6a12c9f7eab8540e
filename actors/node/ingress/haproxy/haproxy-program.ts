// The HAProxy binary on this machine: finds it, checks a configuration with it, and starts it.

import { spawn } from 'node:child_process';
import { existsSync, readFileSync, readlinkSync, realpathSync } from 'node:fs';
import { readdir, readlink } from 'node:fs/promises';
import { join } from 'node:path';
import { failed, ok, runProgram, SkeinError, type Result } from '../../../../runtime/index.ts';
import type { ProxyUser } from '../proxy-files.ts';
import { spawnUnprotected } from '../../../objects/containers/processes/peer-protection.ts';

/** System services often have a short PATH. */
const EXTRA_PROGRAM_DIRECTORIES = [
  '/usr/sbin',
  '/usr/local/sbin',
  '/usr/local/bin',
  '/opt/homebrew/bin',
];

export function findProgram(): string | undefined {
  const directories = [...(process.env['PATH'] ?? '').split(':'), ...EXTRA_PROGRAM_DIRECTORIES];
  return directories.map((location) => join(location, 'haproxy')).find((path) => existsSync(path));
}

const VERSION_TIMEOUT_MS = 10_000;

/** Undefined if the program does not say. */
export async function hasLua(program: string): Promise<boolean | undefined> {
  const output = await runProgram(program, ['-vv'], { timeoutMs: VERSION_TIMEOUT_MS });
  return output.ok ? output.value.includes('+LUA') : undefined;
}

/** The HAProxy package creates the user `haproxy`. */
const USERS = ['haproxy', 'nobody'];

function ownAccount(): (ProxyUser & { readonly uid: number }) | undefined {
  if (process.getuid?.() !== 0) return undefined;
  const known = readFileSync('/etc/passwd', 'latin1');
  return USERS.flatMap((name) => {
    const [, uid, group] = new RegExp(`^${name}:[^:]*:(\\d+):(\\d+):`, 'm').exec(known) ?? [];
    return group === undefined ? [] : [{ name, uid: Number(uid), group: Number(group) }];
  })[0];
}

/** The user that the worker processes run as. Only root can switch to another user. */
export function ownUser(): ProxyUser | undefined {
  const account = ownAccount();
  return account && { name: account.name, group: account.group };
}

export const workerUid = (): number | undefined => ownAccount()?.uid;

/** The pid in a pid file; 0 if the file is empty or missing. */
function pidIn(path: string): number {
  try {
    return Number(readFileSync(path, 'latin1'));
  } catch {
    return 0;
  }
}

/**
 * Whether the process in this pid file is alive and has this working directory, since pids are reused. HAProxy rewrites
 * the file at each reload, and `lastPid` is used meanwhile.
 */
export function isAlive(directory: string, pidFile: string, lastPid = 0): boolean {
  const pid = pidIn(join(directory, pidFile)) || lastPid;
  // Pid 0 would refer to the caller itself.
  if (pid === 0) return false;
  try {
    process.kill(pid, 0);
    const location = `/proc/${pid}/cwd`;
    return !existsSync(location) || readlinkSync(location) === realpathSync(directory);
  } catch {
    return false;
  }
}

/**
 * Stops a proxy whose directory was deleted, as release 0.2.0 did whenever its peer restarted. Such a proxy holds the
 * ports and takes no commands. Its open connections may finish.
 */
export async function stopOrphan(directory: string): Promise<void> {
  const pids = await readdir('/proc').catch(() => []);
  for (const pid of pids.filter((name) => /^\d+$/.test(name))) {
    try {
      if ((await readlink(`/proc/${pid}/cwd`)) !== `${directory} (deleted)`) continue;
      if (readFileSync(`/proc/${pid}/comm`, 'latin1') === 'haproxy\n')
        process.kill(Number(pid), 'SIGUSR1');
    } catch {
      // The process has exited, or belongs to another user.
    }
  }
}

export interface ConfigurationFaults {
  readonly why: string;
  /** The configuration line numbers that HAProxy's alerts name. */
  readonly lines: readonly number[];
}

/** Validates a configuration without loading it. Undefined if it is valid. */
export async function check(
  program: string,
  directory: string,
  name: string,
): Promise<ConfigurationFaults | undefined> {
  const { code, said } = await run(program, directory, ['-c', '-f', name]);
  if (code === 0) return undefined;
  // Only the first location in an alert counts, since the rest may quote user input. The line at which HAProxy gives up
  // is not faulty itself.
  const location = new RegExp(String.raw`^\[ALERT\].*?${name.replace('.', '[.]')}:(\d+)(.*)`, 'gm');
  const alerts = [...said.matchAll(location)].filter(
    ([, , rest]) => !/^\W*too many fatal/.test(rest!),
  );
  return { why: alertIn(said), lines: alerts.map(([, line]) => Number(line)) };
}

/** Starts HAProxy, and resolves when it answers requests. Errors: conflict, forbidden, unavailable. */
export async function start(
  program: string,
  directory: string,
  args: readonly string[],
): Promise<Result<void>> {
  const { code, said } = await run(program, directory, args);
  if (code === 0) return ok(undefined);
  const why = alertIn(said);
  const location = /\[([^[\]]*:\d+)\]$/.exec(why)?.[1] ?? 'a port';
  if (/in use/i.test(why)) {
    return failed(new SkeinError('conflict', `another program listens on ${location}`));
  }
  if (/permission|denied/i.test(why)) {
    return failed(new SkeinError('forbidden', `only root may listen on ${location}`));
  }
  return failed(new SkeinError('unavailable', `the proxy failed to start: ${why}`));
}

/** The first alert, without its prefix. */
function alertIn(stderr: string): string {
  const alerts = stderr.split('\n').filter((line) => line.includes('[ALERT]'));
  return (alerts[0] ?? stderr.trim()).replace(/^\[ALERT\]\s*\(\d+\)\s*:\s*/, '').slice(0, 500);
}

/** HAProxy daemonises, so only the exit of the first process is awaited. */
function run(
  program: string,
  directory: string,
  args: readonly string[],
): Promise<{ readonly code: number; readonly said: string }> {
  return new Promise((settle) => {
    const child = spawnUnprotected(() =>
      spawn(program, args, {
        cwd: directory,
        detached: true,
        stdio: ['ignore', 'ignore', 'pipe'],
        env: { PATH: process.env['PATH'] },
      }),
    );
    let stderr = '';
    child.stderr?.setEncoding('utf8').on('data', (chunk: string) => (stderr += chunk));
    child.on('error', ({ message }) => settle({ code: 1, said: message }));
    child.on('close', (code) => settle({ code: code ?? 1, said: stderr }));
  });
}
