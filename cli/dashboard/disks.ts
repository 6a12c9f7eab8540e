// The disk usage of machines, from the metrics of all peers.

import { queryPath, valuesBy, type InstantAnswer } from '../client/instant-query.ts';

export type { InstantAnswer };

/** Metrics are collected every 30 seconds. */
export const DISK_INTERVAL_MS = 30_000;

/** Images that are mounted read-only are always full. */
const WRITABLE = '{fstype!~"squashfs|erofs|iso9660"}';

/** The used fraction of each machine's fullest file system. */
export const MACHINE_DISKS_PATH = queryPath(
  `max by (zone, node) (1 - node_filesystem_avail_bytes${WRITABLE} / node_filesystem_size_bytes${WRITABLE})`,
);

export type DiskOf = (zone: string | undefined, machine: string) => number | undefined;

/** Series have the label `zone` only in a federation. */
export function machineDisks(answer: InstantAnswer | undefined): DiskOf {
  const values = valuesBy(answer, 'zone', 'node');
  return (zone, machine) => values.get(`${zone}/${machine}`) ?? values.get(`/${machine}`);
}
