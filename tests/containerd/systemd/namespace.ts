// Runs suites under systemd as PID 1 of a namespace, at full speed. They share this machine's kernel and cgroups.

import { spawn } from 'node:child_process';
import {
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmdirSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join, resolve } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { missingPackages } from '../../debian-packages.ts';
import { HANG_MS } from '../../timeouts.ts';

const FIRST_PROCESS = resolve('tests/containerd/systemd/in-namespace.sh');
/** The named cgroup hierarchy, which has no controllers and only groups processes. */
const GROUPS = '/sys/fs/cgroup/systemd';
const packages = [
  { name: 'systemd', holds: '/lib/systemd/systemd' },
  { name: 'dbus', holds: '/usr/bin/dbus-daemon' },
];
const LOOK_AGAIN_MS = 50;
const ENDED = /suites ended with (\S+)/;

/** Why it cannot run here, as a sentence; undefined when it can. */
export async function namespaceTrouble(): Promise<string | undefined> {
  if (process.platform !== 'linux' || process.getuid?.() !== 0) return 'only root on Linux can';
  try {
    const group = join(GROUPS, `skein-look-${process.pid}`);
    mkdirSync(group);
    rmdirSync(group);
  } catch {
    return `${GROUPS} is no place for control groups`;
  }
  return missingPackages(packages);
}

/** Runs test files there, in their own network namespace. Their changes to the machine are discarded. */
export async function runInNamespace(
  files: readonly string[],
): Promise<{ readonly isPassed: boolean; readonly output: string }> {
  const place = mkdtempSync(join(tmpdir(), 'skein-systemd-'));
  const group = join(GROUPS, basename(place));
  const said = join(place, 'said');
  writeFileSync(said, '');
  mkdirSync(group);
  // The process joins the cgroup before it gets its own cgroup namespace, in which that cgroup is the root.
  const enter = `echo $$ > "${group}/cgroup.procs"; exec unshare "$@"`;
  const spaces = ['--mount', '--pid', '--uts', '--ipc', '--net', '--cgroup'];
  const system = spawn(
    'sh',
    ['-c', enter, 'sh', ...spaces, '--fork', '--kill-child', 'sh', FIRST_PROCESS],
    {
      stdio: 'ignore',
      env: {
        PATH: process.env['PATH'],
        PROJECT: resolve('.'),
        PLACE: place,
        NODE: process.execPath,
        SUITES: files.join(' '),
      },
    },
  );
  await new Promise((ended) => system.once('close', ended));
  const output = readFileSync(said, 'utf8');
  rmSync(place, { recursive: true });
  await removeGroup(group);
  return { isPassed: ENDED.exec(output)?.[1] === '0', output };
}

/** A cgroup can be removed once its last process is gone, which takes the kernel a moment after the kill. */
async function removeGroup(group: string): Promise<void> {
  // Systemd may end before it has removed its own.
  for (const entry of readdirSync(group, { withFileTypes: true })) {
    if (entry.isDirectory()) await removeGroup(join(group, entry.name));
  }
  const lateMs = performance.now() + HANG_MS;
  for (;;) {
    try {
      return rmdirSync(group);
    } catch (error) {
      const isBusy = (error as NodeJS.ErrnoException).code === 'EBUSY';
      if (!isBusy || performance.now() > lateMs) throw error;
    }
    await delay(LOOK_AGAIN_MS);
  }
}
