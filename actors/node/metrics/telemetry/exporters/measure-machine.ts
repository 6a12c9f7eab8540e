// Adapter: measures this machine's activity and free space through /proc, which only Linux has.

import { readFileSync } from 'node:fs';
import { statfs } from 'node:fs/promises';
import { totalmem } from 'node:os';
import type { Clock } from '../../../../../runtime/index.ts';
import { single, type MetricFamily } from '../peer/metric-family.ts';
import { createDirectoryMeter, type DirectorySize } from './directory-meter.ts';
import {
  claimSeries,
  diskSeries,
  machineSeries,
  mountedDisks,
  claimsOnLocalDisks,
} from './machine-text.ts';
import type { DiskSpace, MountedDisk, UsedClaim } from './machine-text.ts';

/** These files never wait for a disk, and an asynchronous read would wake the process five times. */
function read(name: string): string {
  try {
    return readFileSync(`/proc/${name}`, 'latin1');
  } catch {
    return '';
  }
}

type Space = Omit<DiskSpace, keyof MountedDisk>;

/** Undefined for a path that was just removed, or that this user may not access. */
async function spaceAt(path: string): Promise<Space | undefined> {
  try {
    const { bsize, blocks, bfree, bavail, files, ffree } = await statfs(path);
    return {
      sizeBytes: blocks * bsize,
      freeBytes: bfree * bsize,
      availableBytes: bavail * bsize,
      files,
      filesFree: ffree,
    };
  } catch {
    return undefined;
  }
}

async function withSpace<T>(
  items: readonly T[],
  pathOf: (item: T) => string,
): Promise<readonly (T & Space)[]> {
  const rooms = await Promise.all(items.map((item) => spaceAt(pathOf(item))));
  return items.flatMap((item, at) => {
    const space = rooms[at];
    return space === undefined ? [] : [{ ...item, ...space }];
  });
}

/** Measures the capacity, usage and free space of claims' volumes. */
export function createClaimMeter(
  measureDirectory: (path: string) => Promise<DirectorySize>,
  clock: Clock,
): (claims: readonly UsedClaim[]) => Promise<readonly MetricFamily[]> {
  const sizesOf = createDirectoryMeter(measureDirectory, clock);
  return async (claims) => {
    const local = claims.length === 0 ? [] : claimsOnLocalDisks(read('self/mounts'), claims);
    const sizes = await sizesOf(
      local.flatMap(({ path, mountpoint }) => (path === mountpoint ? [] : path)),
    );
    const spaces = await withSpace(local, ({ mountpoint }) => mountpoint);
    const measured = spaces.map((space) => ({ ...space, directory: sizes.get(space.path) }));
    return claims.length === 0 ? [] : claimSeries(measured);
  };
}

export async function measureMachine(): Promise<readonly MetricFamily[]> {
  const meminfo = read('meminfo');
  if (meminfo === '') {
    return [single('gauge', 'node_memory_MemTotal_bytes', 'Memory of the machine.', totalmem())];
  }
  const disks = await withSpace(mountedDisks(read('self/mounts')), ({ mountpoint }) => mountpoint);
  return [
    ...machineSeries({
      stat: read('stat'),
      meminfo,
      loadavg: read('loadavg'),
      diskstats: read('diskstats'),
      netDev: read('net/dev'),
      vmstat: read('vmstat'),
    }),
    ...diskSeries(disks),
  ];
}
