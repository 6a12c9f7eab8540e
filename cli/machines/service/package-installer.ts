// Installs packages with the distribution's package manager: apt-get, dnf or zypper.

import { spawn } from 'node:child_process';
import { setTimeout as delay } from 'node:timers/promises';
import type { Terminal } from '../../shell/terminal.ts';
import { findProgram } from './machine-programs.ts';

export type PackageManagerName = 'apt-get' | 'dnf' | 'zypper';

interface PackageManager {
  /** The arguments that update the package lists. Absent if `install` updates them itself. */
  readonly update?: readonly string[];
  readonly install: readonly string[];
  /** Matches the package manager's error message when another process holds its lock. */
  readonly locked?: RegExp;
}

const APT_TIMEOUTS = ['-o', 'Acquire::http::Timeout=20', '-o', 'Acquire::https::Timeout=20'];

const MANAGERS: Readonly<Record<PackageManagerName, PackageManager>> = {
  'apt-get': {
    update: ['update', '-q', ...APT_TIMEOUTS],
    // The installation must not remove a conflicting package, such as Docker's, or prompt about a configuration file.
    install: [
      'install',
      '-qy',
      '--no-install-recommends',
      '--no-remove',
      '-o',
      'Dpkg::Options::=--force-confold',
      ...APT_TIMEOUTS,
    ],
    locked: /^E: Could not get lock.*$/m,
  },
  dnf: { install: ['install', '-y', '--setopt=install_weak_deps=False'] },
  zypper: { install: ['--non-interactive', 'install'], locked: /^System management is locked.*$/m },
};

/** Unattended upgrades hold the lock for minutes after the first boot of a cloud image. */
const LOCK_TIMEOUT_MS = 15 * 60_000;
const LOCK_RETRY_MS = 2_000;
const ERROR_LINES_LIMIT = 8;
/** Ubuntu's needrestart would restart other services after the installation. */
const ENVIRONMENT = { DEBIAN_FRONTEND: 'noninteractive', NEEDRESTART_MODE: 'l', LC_ALL: 'C' };

export const findPackageManager = (): PackageManagerName | undefined =>
  (['apt-get', 'dnf', 'zypper'] as const).find((name) => findProgram(name) !== undefined);

interface Outcome {
  readonly isDone: boolean;
  readonly errors: string;
}

/**
 * The package manager runs without a timeout and in its own session, because an interruption leaves packages broken.
 */
const runOnce = (name: PackageManagerName, args: readonly string[]): Promise<Outcome> =>
  new Promise((resolve) => {
    const child = spawn(name, args, {
      env: { ...process.env, ...ENVIRONMENT },
      detached: true,
      stdio: ['ignore', 'ignore', 'pipe'],
    });
    let errors = '';
    child.stderr.setEncoding('utf8').on('data', (text: string) => (errors += text));
    child.on('error', ({ message }) => resolve({ isDone: false, errors: message }));
    child.on('close', (code) => resolve({ isDone: code === 0, errors }));
  });

async function run(
  name: PackageManagerName,
  args: readonly string[],
  { out, interrupted }: Terminal,
): Promise<Outcome> {
  for (let waitedMs = 0; ; waitedMs += LOCK_RETRY_MS) {
    interrupted.throwIfAborted();
    const outcome = await runOnce(name, args);
    const lock = outcome.isDone ? undefined : MANAGERS[name].locked?.exec(outcome.errors)?.[0];
    if (lock === undefined || waitedMs >= LOCK_TIMEOUT_MS) return outcome;
    if (waitedMs === 0)
      out(`Waiting for another process to release the lock of ${name}: ${lock}\n`);
    await delay(LOCK_RETRY_MS);
  }
}

/**
 * Installs as many of the packages as possible. Resolves with the package manager's errors, or with undefined if all
 * packages were installed.
 */
export async function installPackages(
  name: PackageManagerName,
  packages: readonly string[],
  terminal: Terminal,
): Promise<string | undefined> {
  const { update, install } = MANAGERS[name];
  // One unreachable repository fails the update, although other repositories may have the packages.
  const updated = update && (await run(name, update, terminal));
  const together = await run(name, [...install, ...packages], terminal);
  if (together.isDone) return undefined;
  const isLocked = MANAGERS[name].locked?.test(together.errors) === true;
  const alone: Outcome[] = [];
  for (const one of packages.length > 1 && !isLocked ? packages : []) {
    alone.push(await run(name, [...install, one], terminal));
  }
  const failures = (alone.length > 0 ? alone : [together]).filter(({ isDone }) => !isDone);
  if (failures.length === 0) return undefined;
  const lines = [...(updated ? [updated] : []), ...failures].flatMap(({ errors }) =>
    errors.trim().split('\n').slice(-ERROR_LINES_LIMIT),
  );
  return [...new Set(lines)].filter((line) => line !== '').join('\n');
}
