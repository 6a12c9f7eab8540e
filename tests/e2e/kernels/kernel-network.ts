// Machines with their own kernels on an isolated network, for tests that need kernel devices.
//
//     a bridge in a namespace: 10.91.0.254/24
//          |       |       |
//         .1      .2      .3       kernels, each a process of this machine

import { execFile } from 'node:child_process';
import { closeSync, existsSync, mkdirSync, openSync, readFileSync, truncateSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { promisify } from 'node:util';
import { umlCrash } from '../../containerd/systemd/uml-crash.ts';
import { missingPackages, type DebianPackage } from '../../debian-packages.ts';
import { HANG_MS } from '../../timeouts.ts';

const run = promisify(execFile);
const RUN_IN_KERNEL = resolve('tests/e2e/kernels/in-kernel.sh');
const DISK_BYTES = 2 ** 30;

/** Where kernels reach the programs that run `beside` them. */
export const BRIDGE_ADDRESS = '10.91.0.254';

const packages = [
  { name: 'user-mode-linux', holds: '/usr/bin/linux.uml' },
  { name: 'drbd-utils', holds: '/sbin/drbdsetup' },
  // The other busybox package would replace this one, and does not run in the test images.
  { name: 'busybox-static', holds: '/usr/bin/busybox' },
];

/** Why such kernels cannot run here, as a sentence; undefined if they can. */
export async function kernelTrouble(
  ...others: readonly DebianPackage[]
): Promise<string | undefined> {
  if (process.platform !== 'linux' || process.getuid?.() !== 0) return 'only root on Linux can';
  return missingPackages([...packages, ...others]) ?? umlCrash();
}

export interface KernelNetwork {
  /** A command prefix that runs a program in that network, on this machine's kernel. */
  readonly beside: readonly string[];
  /**
   * A command prefix that runs one of this machine's programs in a new kernel with files below `directory`. Its disk
   * persists.
   */
  readonly kernel: (directory: string, number: number) => readonly string[];
  /** Simulates a power cut. Does nothing if the machine is already off. */
  readonly cutPower: (directory: string, number: number) => void;
  readonly close: () => Promise<void>;
}

export async function openKernelNetwork(): Promise<KernelNetwork> {
  const name = `skein-${process.pid}-kernels`;
  const ip = (...words: readonly string[]) => run('ip', words, { timeout: HANG_MS });
  await ip('netns', 'add', name);
  const inside = ['nsenter', `--net=/run/netns/${name}`];
  await ip('-n', name, 'link', 'set', 'lo', 'up');
  await ip('-n', name, 'link', 'add', 'bridge', 'type', 'bridge');
  await ip('-n', name, 'address', 'add', `${BRIDGE_ADDRESS}/24`, 'dev', 'bridge');
  // Otherwise the bridge takes the MAC address of one of its ports.
  await ip('-n', name, 'link', 'set', 'bridge', 'address', '02:00:00:00:00:fe', 'up');
  for (const tap of ['tap1', 'tap2', 'tap3']) {
    await ip('-n', name, 'tuntap', 'add', tap, 'mode', 'tap');
    await ip('-n', name, 'link', 'set', tap, 'master', 'bridge', 'up');
  }
  const placeOf = (directory: string, number: number): string =>
    join(directory, `kernel-${number}`);
  return {
    beside: inside,
    kernel: (directory, number) => {
      const place = placeOf(directory, number);
      mkdirSync(place);
      const disk = join(place, 'disk');
      closeSync(openSync(disk, 'w'));
      truncateSync(disk, DISK_BYTES);
      return [...inside, 'sh', RUN_IN_KERNEL, place, `10.91.0.${number}`, `tap${number}`];
    },
    cutPower: (directory, number) => {
      const file = join(placeOf(directory, number), 'kernel', 'pid');
      // It has never started.
      if (!existsSync(file)) return;
      const pid = readFileSync(file, 'utf8').trim();
      // Its processes are in one group.
      try {
        process.kill(-Number(pid), 'SIGKILL');
      } catch (error) {
        if ((error as NodeJS.ErrnoException).code !== 'ESRCH') throw error;
      }
    },
    close: async () => void (await ip('netns', 'delete', name)),
  };
}
