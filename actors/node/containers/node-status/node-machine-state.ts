// Reads this machine's use of memory, disks and processes.

import { readFileSync } from 'node:fs';
import { stat, statfs } from 'node:fs/promises';
import { totalmem } from 'node:os';
import type {
  DiskState,
  MachineState,
  ReadMachineState,
} from '../../../objects/containers/machine-state.ts';
import type { ImageStore } from '../../../objects/images/image-store.ts';
import { ownMemoryInUse } from '../keeper/cgroup.ts';
import { podsMemoryLeft } from './memory-cgroups.ts';
import { availableMemory, cpuTimes, memoryLimit } from './node-capacity.ts';

/** Without /proc the limit for processes is unknown, so it is set high enough to never matter. */
const PIDS_UNKNOWN = 1_000_000;

/** `directory` is where pods, their logs and their volumes are. Calls reject when it does not exist. */
export function createMachineStateReader(
  directory: string,
  images: ImageStore | undefined,
): ReadMachineState {
  return async (): Promise<MachineState> => {
    const held = await images?.usage();
    const imagePath = held?.ok === true ? held.value.path : undefined;
    const [disk, imageDisk, hasOwnImageDisk] = await Promise.all([
      diskState(directory),
      // This peer may have no access to the engine's directory.
      imagePath === undefined ? undefined : diskState(imagePath).catch(() => undefined),
      imagePath !== undefined && areApart(directory, imagePath).catch(() => false),
    ]);
    return {
      cpuMs: cpuTimes().busy,
      memoryBytes: memoryLimit(),
      memoryAvailableBytes: memoryLeft(),
      ...memoryDetails(),
      disk,
      ...(imageDisk !== undefined && { imageDisk, hasOwnImageDisk }),
      ...processCount(),
    };
  };
}

/** The memory that is left on the machine, and below the limits of the pods' cgroup and this peer's. */
function memoryLeft(): number {
  const limit = memoryLimit();
  const left = Math.max(0, Math.min(availableMemory(), podsMemoryLeft()));
  return limit < totalmem() ? Math.max(0, Math.min(left, limit - ownMemoryInUse())) : left;
}

function memoryDetails(): Pick<MachineState, 'memoryUsageBytes' | 'memoryRssBytes'> {
  if (process.platform !== 'linux') return {};
  const meminfo = readFileSync('/proc/meminfo', 'latin1');
  const bytesOf = (name: string): number =>
    Number(new RegExp(`^${name}: +(\\d+) kB`, 'm').exec(meminfo)?.[1] ?? 0) * 1_024;
  return {
    memoryUsageBytes: bytesOf('MemTotal') - bytesOf('MemFree'),
    memoryRssBytes: bytesOf('AnonPages'),
  };
}

async function areApart(one: string, other: string): Promise<boolean> {
  const [a, b] = await Promise.all([stat(one), stat(other)]);
  return a.dev !== b.dev;
}

async function diskState(path: string): Promise<DiskState> {
  const { bsize, blocks, bavail, files, ffree } = await statfs(path);
  return {
    capacityBytes: blocks * bsize,
    availableBytes: bavail * bsize,
    inodes: files,
    inodesFree: ffree,
  };
}

function processCount(): Pick<MachineState, 'pids' | 'pidsMost'> {
  if (process.platform !== 'linux') return { pids: 0, pidsMost: PIDS_UNKNOWN };
  // In `0.20 0.18 0.12 1/80 11206`, the number of all threads comes after the slash.
  const threads = /\/(\d+)/.exec(readFileSync('/proc/loadavg', 'latin1'))?.[1];
  const most = ['/proc/sys/kernel/pid_max', '/proc/sys/kernel/threads-max'].map((path) =>
    Number(readFileSync(path, 'latin1')),
  );
  return { pids: Number(threads ?? 0), pidsMost: Math.min(...most) };
}
