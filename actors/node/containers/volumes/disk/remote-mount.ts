// Finds out which paths are on file systems that may hang, without accessing any of those file systems.

import { readlinkSync } from 'node:fs';
import { join, sep } from 'node:path';
import { orUndefined } from '../../../../../runtime/index.ts';
import { readMounts, type MountPoint } from './mount-table.ts';

/** File system types that are in memory, or synthesised by the kernel. */
const VIRTUAL_FILE_SYSTEMS = new Set([
  'cgroup',
  'cgroup2',
  'devtmpfs',
  'proc',
  'ramfs',
  'securityfs',
  'sysfs',
  'tmpfs',
]);
const LINKS_LIMIT = 40;

const mountAt = (mounts: readonly MountPoint[], path: string): MountPoint | undefined =>
  mounts
    .filter(({ target }) => target === '/' || path === target || path.startsWith(`${target}${sep}`))
    // Of two mounts on the same directory, the later one is visible.
    .reduce<MountPoint | undefined>(
      (deepest, one) => (one.target.length >= (deepest?.target.length ?? 0) ? one : deepest),
      undefined,
    );

/**
 * Where the path enters a file system that is neither that of the machine's root, nor that of `home`, nor in memory;
 * undefined if it enters none. Follows links.
 */
export async function foreignMountOf(path: string, home: string): Promise<string | undefined> {
  const mounts = await readMounts();
  const near = new Set(['/', mountAt(mounts, home)?.target]);
  let at = '/';
  let links = 0;
  const names = path.split(sep);
  while (names.length > 0) {
    const next = join(at, names.shift()!);
    const mount = mountAt(mounts, next);
    if (mount !== undefined && !near.has(mount.target) && !VIRTUAL_FILE_SYSTEMS.has(mount.type)) {
      return mount.target;
    }
    const link = linkAt(next);
    if (link === undefined) at = next;
    // Opening such a path fails anyway.
    else if (++links > LINKS_LIMIT) return undefined;
    else {
      names.unshift(...link.split(sep));
      if (link.startsWith(sep)) at = '/';
    }
  }
  return undefined;
}

function linkAt(path: string): string | undefined {
  return orUndefined(() => readlinkSync(path));
}
