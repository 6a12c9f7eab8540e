// Runs suites on a machine where systemd manages cgroup v2: user-mode Linux over this machine's own files.

import { spawn } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { missingPackages } from '../../debian-packages.ts';
import { machineTrouble } from '../machine.ts';
import { testImages } from '../test-images.ts';
import { umlCrash } from './uml-crash.ts';

const FIRST_PROCESS = resolve('tests/containerd/systemd/first-process.sh');
const packages = [
  { name: 'user-mode-linux', holds: '/usr/bin/linux.uml' },
  { name: 'systemd', holds: '/lib/systemd/systemd' },
  { name: 'dbus', holds: '/usr/bin/dbus-daemon' },
];
const ENDED = /suites ended with (\S+)/;

/** Why it cannot run here, as a sentence; undefined when it can. */
export const otherKernelTrouble = async (): Promise<string | undefined> =>
  (await machineTrouble()) ?? missingPackages(packages) ?? umlCrash();

/**
 * Runs test files there, one after the other; the first starts after about ten seconds. The machine has one CPU, a few
 * gigabytes of memory and only loopback, and its changes are discarded. It is stopped at the timeout. `say` receives
 * the output as it comes.
 */
export async function runUnderSystemd(
  files: readonly string[],
  limitMs: number,
  say: (text: string) => void = () => undefined,
): Promise<{ readonly isPassed: boolean; readonly output: string }> {
  // Images that were built inside the machine would be discarded.
  await testImages();
  const directory = mkdtempSync(join(tmpdir(), 'skein-kernel-'));
  const root = ['rootfstype=hostfs', 'rootflags=/', 'ro', `init=${FIRST_PROCESS}`];
  const machine = ['mem=6G', `uml_dir=${directory}`, 'umid=kernel'];
  const voice = ['con=null', 'con0=null,fd:1', 'quiet', 'loglevel=1'];
  const task = [
    `PROJECT=${resolve('.')}`,
    `NODE=${process.execPath}`,
    `CI=${process.env['CI'] ?? ''}`,
    `SUITES="${files.join(' ')}"`,
  ];
  const kernel = spawn('linux.uml', [...root, ...machine, ...voice, ...task], {
    stdio: ['ignore', 'pipe', 'inherit'],
    timeout: limitMs,
  });
  try {
    let output = '';
    for await (const text of kernel.stdout.setEncoding('utf8')) {
      output += text;
      say(text);
    }
    return { isPassed: ENDED.exec(output)?.[1] === '0', output };
  } finally {
    rmSync(directory, { recursive: true });
  }
}
