// Changes the ownership of a volume's files to a pod's group (`fsGroup`) or user.
//
// Links are never followed, and no file below a directory is changed while pods could replace it.

import type { Stats } from 'node:fs';
import { chmod, lchown, lstat, readdir } from 'node:fs/promises';
import { join } from 'node:path';
import type { PodUser } from '../volume-disk.ts';

const GROUP_READS = 0o440;
const GROUP_WRITES = 0o660;
const GROUP_ENTERS = 0o110;
/** New files in such a directory get its group. */
const SETGID = 0o2000;

/** Adds the group's read permission to a file mode. */
export const readableByGroup = (mode: number): number => mode | GROUP_READS;

/**
 * For fsGroup: gives the group ownership of all files, with read and write permission. Reports progress after each
 * file.
 */
export async function giveToGroup(
  path: string,
  gid: number,
  depth: Depth,
  onProgress: () => void,
): Promise<void> {
  const root = await lstat(path);
  if (depth === 'if-root-differs' && root.gid === gid && (root.mode & SETGID) !== 0) return;
  await each(path, depth, async (at, found) => {
    await lchown(at, found.uid, gid);
    if (found.isSymbolicLink()) return;
    const entering = found.isDirectory() ? GROUP_ENTERS | SETGID : 0;
    await chmod(at, (found.mode & 0o7777) | GROUP_WRITES | entering);
    onProgress();
  });
}

/** Changes the owner of everything, unless the directory already belongs to the user. */
export async function giveToUser(
  path: string,
  { uid, gid }: PodUser,
  onProgress: () => void,
): Promise<void> {
  if ((await lstat(path)).uid === uid) return;
  await each(path, 'all', async (at) => {
    await lchown(at, uid, gid);
    onProgress();
  });
}

export type Depth = 'all' | 'if-root-differs' | 'root-alone';

/** Children come before their directory, so that an interrupted change is repeated completely. */
async function each(
  path: string,
  depth: Depth,
  act: (path: string, found: Stats) => Promise<void>,
): Promise<void> {
  const found = await lstat(path);
  if (found.isDirectory() && depth !== 'root-alone') {
    for (const name of await readdir(path)) await each(join(path, name), depth, act);
  }
  await act(path, found);
}
