// Updates several files atomically, as Kubernetes does: programs watch the link `..data` and see one swap.
//
//   key -> ..data/key        ..data -> ..2026_12_17_14_03_15.x4Kd/        the directory is new with every change

import {
  chmod,
  chown,
  mkdir,
  mkdtemp,
  readdir,
  readFile,
  readlink,
  rename,
  rm,
  stat,
  symlink,
  writeFile,
} from 'node:fs/promises';
import { dirname, join } from 'node:path';
import type { WrittenFile, PodUser } from '../volume-disk.ts';

const DATA = '..data';
const NEXT_DATA = '..data_tmp';

/** The name of the directory that has the current files. */
export const currentVersion = (directory: string): Promise<string | undefined> =>
  readlink(join(directory, DATA)).catch(() => undefined);

/**
 * After this, `directory` shows exactly these files, beside mount points. `pinned` gives the earlier versions that
 * containers still use. Throws errors of the disk.
 */
export async function writeTogether(
  directory: string,
  files: readonly WrittenFile[],
  { uid, gid }: PodUser,
  pinned: () => Promise<readonly string[]>,
): Promise<void> {
  const current = await currentVersion(directory);
  if (current !== undefined && (await holds(join(directory, current), files))) return;
  const next = await mkdtemp(join(directory, `..${stamp()}.`));
  await chmod(next, 0o755);
  if (uid !== -1 || gid !== -1) await chown(next, uid, gid);
  for (const { path, content, mode, user, group = gid } of files) {
    const at = join(next, path);
    await mkdir(dirname(at), { recursive: true, mode: 0o755 });
    await writeFile(at, content, { mode: 0o600 });
    const reader = uid === -1 ? (user ?? -1) : uid;
    if (reader !== -1 || group !== -1) await chown(at, reader, group);
    await chmod(at, mode);
  }
  await rm(join(directory, NEXT_DATA), { force: true });
  await symlink(next.slice(directory.length + 1), join(directory, NEXT_DATA));
  await rename(join(directory, NEXT_DATA), join(directory, DATA));
  await showFiles(directory, files);
  await removeOld(directory, [DATA, next.slice(directory.length + 1), ...(await pinned())]);
}

const stamp = (): string =>
  new Date(Date.now())
    .toISOString()
    .replace(/\.\d+Z$/, '')
    .replaceAll(/[-:T]/g, '_');

/** Whether an existing directory has exactly these files, so that watching programs are not disturbed without need. */
async function holds(directory: string, files: readonly WrittenFile[]): Promise<boolean> {
  try {
    const found = await readdir(directory, { recursive: true, withFileTypes: true });
    if (found.filter((entry) => entry.isFile()).length !== files.length) return false;
    for (const { path, content, mode } of files) {
      const at = join(directory, path);
      if (((await stat(at)).mode & 0o777) !== (mode & 0o777)) return false;
      if (!(await readFile(at)).equals(content)) return false;
    }
    return true;
  } catch {
    // The directory is incomplete, so it is created again.
    return false;
  }
}

/** Creates the names that pods see, as links through `..data`. */
async function showFiles(directory: string, files: readonly WrittenFile[]): Promise<void> {
  const shown = new Set(files.map(({ path }) => path.split('/')[0]!));
  const entries = await readdir(directory, { withFileTypes: true });
  const found = entries.map(({ name }) => name);
  for (const name of shown) {
    if (!found.includes(name)) await symlink(join(DATA, name), join(directory, name));
  }
  // Other entries are mount points, whose removal would unmount another volume.
  for (const { name } of entries.filter((entry) => entry.isSymbolicLink())) {
    if (!shown.has(name) && !name.startsWith('..')) await rm(join(directory, name));
  }
}

async function removeOld(directory: string, retained: readonly string[]): Promise<void> {
  for (const name of await readdir(directory)) {
    if (!name.startsWith('..') || retained.includes(name)) continue;
    await rm(join(directory, name), { recursive: true, force: true });
  }
}
