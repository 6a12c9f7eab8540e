// Creates and removes the directories of one pod's volumes.
//
// They belong to the peer, because a pod that could replace them could make the peer write anywhere. The pod's user may
// only enter them, and owns their content.

import { chmod, chown, lstat, mkdir, readdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { PodUser } from '../volume-disk.ts';

/** A directory mode that lets pods' users traverse the directory, but not list it. */
export const TRAVERSE_MODE = 0o711;
const FOR_GROUP = 0o710;
const USER_FILE = '.user';
const NOBODY_YET: PodUser = { uid: -1, gid: -1 };

export async function makeTraversableDirectory(...paths: readonly string[]): Promise<void> {
  for (const path of paths) {
    const made = await mkdir(path, { recursive: true, mode: TRAVERSE_MODE });
    if (made !== undefined) await chmod(path, TRAVERSE_MODE);
  }
}

/** The directory of a pod below `top`, which is private until its user is known. */
export async function podDirectoryIn(top: string, podUid: string, user: PodUser): Promise<string> {
  const path = join(top, podUid);
  if ((await mkdir(path, { recursive: true, mode: 0o700 })) !== undefined && user.gid !== -1) {
    await letThrough(path, user.gid);
  }
  return path;
}

const letThrough = async (path: string, gid: number): Promise<void> => {
  await chown(path, -1, gid);
  await chmod(path, FOR_GROUP);
};

/** The user of the pod. It is stored in a file beside the volumes, because the volumes outlive a run of the peer. */
export async function userOfPod(pods: string, podUid: string): Promise<PodUser> {
  try {
    return JSON.parse(await readFile(join(pods, podUid, USER_FILE), 'utf8')) as PodUser;
  } catch {
    // Either the owner is not stored yet, or a crash left an incomplete file. The next start of the pod stores it
    // again.
    return NOBODY_YET;
  }
}

/** Changes the owner of volumes that were created before the engine had chosen the user. */
export async function givePodTo(
  tops: readonly string[],
  podUid: string,
  user: PodUser,
): Promise<void> {
  for (const top of tops) {
    const path = join(top, podUid);
    const names = await readdir(path).catch(() => undefined);
    if (names === undefined) continue;
    for (const name of names.filter((one) => !one.startsWith('.'))) {
      await giveVolume(join(path, name), user);
    }
    await letThrough(path, user.gid);
  }
}

/**
 * In a volume with generated files, only the files get this owner, not the directories, which the peer itself replaces.
 */
async function giveVolume(path: string, { uid, gid }: PodUser): Promise<void> {
  const data = join(path, '..data');
  if ((await lstat(data).catch(() => undefined)) === undefined) return chown(path, uid, gid);
  for (const entry of await readdir(data, { recursive: true, withFileTypes: true })) {
    if (entry.isFile()) await chown(join(entry.parentPath, entry.name), uid, gid);
  }
}

export const rememberUser = (pods: string, podUid: string, user: PodUser): Promise<void> =>
  writeFile(join(pods, podUid, USER_FILE), JSON.stringify(user), { mode: 0o600 });
