// Opens a path inside a volume safely while pods may change it: no `..` and no link leads out of the volume.

import { constants, type Stats } from 'node:fs';
import { chmod, chown, mkdir, open, readlink, realpath, stat } from 'node:fs/promises';
import type { FileHandle } from 'node:fs/promises';
import { join, relative, sep } from 'node:path';
import { SkeinError } from '../../../../../runtime/index.ts';

/** On Linux, a handle that only refers to a path. Node has no constant for it. */
const O_PATH = 0o10000000;
const STEP = O_PATH | constants.O_NOFOLLOW;

/** An open location in a volume; `path` is where it was found. */
export interface ContainedPath {
  readonly path: string;
  /** A path that resolves to exactly the checked location, from any process; undefined when the system has none. */
  readonly fixed: string | undefined;
  readonly close: () => Promise<void>;
}

/**
 * Follows links as long as they stay inside the volume. Missing directories are created with the owner and the mode of
 * the root. Throws `invalid` for a path that leads out, and errors of the disk.
 */
export async function openContained(root: string, subPath: string): Promise<ContainedPath> {
  if (subPath.startsWith('/') || subPath.split('/').includes('..')) throw leadsOut(subPath);
  const top = await realpath(root);
  const { found, missing } = await deepest(top, subPath);
  if (found !== top && !found.startsWith(`${top}${sep}`)) throw leadsOut(subPath);
  const like = await stat(top);
  const inside = relative(top, found).split(sep);
  const steps = [...inside, ...missing].filter((step) => step !== '');
  if (process.platform !== 'linux') {
    const path = join(found, ...missing);
    if (missing.length > 0) await mkdir(path, { recursive: true, mode: like.mode });
    return { path, fixed: undefined, close: () => Promise.resolve() };
  }
  const handle = await walk(top, steps, steps.length - missing.length, like, subPath);
  const fixed = `/proc/${process.pid}/fd/${handle.fd}`;
  return { path: await readlink(fixed), fixed, close: () => handle.close() };
}

/** The real path of the part that exists, and the names that are missing. */
async function deepest(
  top: string,
  subPath: string,
): Promise<{ readonly found: string; readonly missing: readonly string[] }> {
  const names = subPath.split('/').filter((name) => name !== '' && name !== '.');
  for (let known = names.length; known > 0; known--) {
    const found = await realpath(join(top, ...names.slice(0, known))).catch(ignoreMissing);
    if (found !== undefined) return { found, missing: names.slice(known) };
  }
  return { found: top, missing: names };
}

/**
 * Opens one path component at a time, relative to the previous component's handle. Fails if a symlink appears
 * meanwhile.
 */
async function walk(
  top: string,
  steps: readonly string[],
  existing: number,
  like: Stats,
  subPath: string,
): Promise<FileHandle> {
  let at = await open(top, STEP | constants.O_DIRECTORY);
  for (const [i, step] of steps.entries()) {
    const next = `/proc/self/fd/${at.fd}/${step}`;
    try {
      const isMade = i >= existing && (await makeDirectory(next));
      const handle = await open(next, STEP);
      await at.close();
      at = handle;
      if ((await at.stat()).isSymbolicLink()) throw leadsOut(subPath);
      if (isMade) await resemble(`/proc/self/fd/${at.fd}`, like);
    } catch (error) {
      await at.close().catch(() => undefined);
      throw error;
    }
  }
  return at;
}

const leadsOut = (subPath: string): SkeinError =>
  new SkeinError('invalid', `subPath "${subPath}" points outside its volume`);

function ignoreMissing(error: NodeJS.ErrnoException): undefined {
  if (error.code !== 'ENOENT') throw error;
}

/** False when the path already exists. */
async function makeDirectory(path: string): Promise<boolean> {
  try {
    await mkdir(path, { mode: 0o700 });
    return true;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'EEXIST') throw error;
    return false;
  }
}

async function resemble(path: string, { uid, gid, mode }: Stats): Promise<void> {
  if (process.getuid?.() === 0) await chown(path, uid, gid);
  await chmod(path, mode & 0o7777);
}
