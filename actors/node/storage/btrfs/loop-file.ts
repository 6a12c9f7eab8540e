// A Btrfs file system in a preallocated file, mounted through a loop device.
//
// mount(8) reuses a loop device that already has the file, and sets up new ones with autoclear. So a file never has two
// devices, and the kernel frees the device with the last mount.

import { realpath, rm, rmdir, stat, statfs, truncate, writeFile } from 'node:fs/promises';
import { dirname } from 'node:path';
import { flushPath, replaceFile, SkeinError } from '../../../../runtime/index.ts';
import { unmountBelow } from '../../containers/volumes/disk/mount-table.ts';
import { makeTraversableDirectory } from '../../containers/volumes/disk/pod-directories.ts';
import { run } from './btrfs-program.ts';

/** A discard would punch a hole into the file, and a write to a hole fails when the host's disk is full. */
const MOUNT_OPTIONS = 'loop,nodev,nosuid,noatime,nodiscard';
const MIB = 1024 ** 2;

/** Checks the free space first, because a failing `fallocate` fills the host's disk for a moment. */
async function allocate(file: string, bytes: number): Promise<void> {
  const { bavail, bsize } = await statfs(file);
  const missingMib = (await missingBytes(file, bytes)) / MIB;
  const freeMib = (bavail * bsize) / MIB;
  if (missingMib > freeMib) {
    const why = `the volume needs ${Math.ceil(missingMib)} MiB more in ${dirname(file)}, where ${Math.floor(freeMib)} MiB are free: free some space there`;
    throw new SkeinError('unavailable', why);
  }
  await run('fallocate', '--length', String(bytes), file);
}

/** How much more of the disk the file takes once it has this size. */
export async function missingBytes(file: string, bytes: number): Promise<number> {
  const { blocks = 0 } = (await stat(file).catch(() => undefined)) ?? {};
  return bytes - blocks * 512;
}

/** The file appears only once it is formatted. Each file system gets a random UUID. */
export async function createLoopFile(file: string, bytes: number): Promise<void> {
  await replaceFile(file, async (temporary) => {
    await writeFile(temporary, '', { mode: 0o600 });
    await allocate(temporary, bytes);
    // Each fsync rewrites several tree nodes, so the smallest size, one page, halves the bytes of a small commit.
    const nodeBytes = await run('getconf', 'PAGESIZE').catch(() => '16384');
    const layout = ['--metadata', 'single', '--nodesize', nodeBytes.trim()];
    await run('mkfs.btrfs', '--quiet', '--nodiscard', ...layout, temporary);
    await flushPath(temporary);
  });
  await flushPath(dirname(file));
}

/** Grows a mounted file system to at least `bytes`. Also fills the holes that `fstrim` may have punched. */
export async function growLoopFile(file: string, mount: string, bytes: number): Promise<void> {
  const { size } = await stat(file);
  const wanted = Math.max(size, bytes);
  try {
    await allocate(file, wanted);
  } catch (error) {
    await truncate(file, size);
    throw error;
  }
  const { blocks, bsize } = await statfs(mount);
  if (blocks * bsize >= wanted) return;
  await flushPath(file);
  await run('losetup', '--set-capacity', await deviceOf(file));
  await run('btrfs', 'filesystem', 'resize', 'max', mount);
}

const deviceOf = async (file: string): Promise<string> =>
  (await run('losetup', '--noheadings', '--output', 'NAME', '--associated', file)).trim();

export async function isMounted(mount: string): Promise<boolean> {
  const found = await stat(mount).catch(() => undefined);
  return found !== undefined && found.dev !== (await stat(dirname(mount))).dev;
}

/** Idempotent. */
export async function mountLoopFile(file: string, mount: string): Promise<void> {
  if (!(await isMounted(mount))) {
    await makeTraversableDirectory(mount);
    await run('mount', '-t', 'btrfs', '-o', MOUNT_OPTIONS, file, mount);
  }
  // Direct I/O keeps the data out of the host's page cache. Without support by the host's file system, the device
  // stays buffered, which is as safe.
  await run('losetup', '--direct-io=on', await deviceOf(file)).catch(() => undefined);
}

/** Idempotent. */
export async function unmountLoopFile(mount: string): Promise<void> {
  await unmountBelow(await realpath(mount).catch(() => mount));
  await rmdir(mount).catch(() => undefined);
}

/** Erases the file. Idempotent. */
export async function removeLoopFile(file: string, mount: string): Promise<void> {
  await unmountLoopFile(mount);
  await rm(`${file}.part`, { force: true });
  await rm(file, { force: true });
  await flushPath(dirname(file)).catch(() => undefined);
}
