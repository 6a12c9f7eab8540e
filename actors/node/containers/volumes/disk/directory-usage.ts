// Measures a directory's disk use, as du(1) does.

import { lstat, readdir } from 'node:fs/promises';
import { join } from 'node:path';
import type { DirectoryUsage } from '../volume-disk.ts';
import { mountsBelow } from './mount-table.ts';

const BLOCK_BYTES = 512;

/**
 * Skips files that disappear during the count. Also skips file systems mounted below the directory: they use no space
 * on this disk, and may hang.
 */
export const directoryUsage = async (path: string): Promise<DirectoryUsage> =>
  measure(path, new Set(await mountsBelow(path)));

async function measure(path: string, mounts: ReadonlySet<string>): Promise<DirectoryUsage> {
  const found = mounts.has(path) ? undefined : await lstat(path).catch(() => undefined);
  if (found === undefined) return { bytes: 0, inodes: 0 };
  let bytes = found.blocks * BLOCK_BYTES;
  let inodes = 1;
  if (!found.isDirectory()) return { bytes, inodes };
  for (const name of await readdir(path).catch(() => [])) {
    const inside = await measure(join(path, name), mounts);
    bytes += inside.bytes;
    inodes += inside.inodes;
  }
  return { bytes, inodes };
}
