// Reads the files and directories that a Compose project uploads.

import { readdirSync, readFileSync, statSync } from 'node:fs';
import { basename, join } from 'node:path';
import { UPLOAD_LIMIT, type LocalContent, type LocalFile } from '../translate/context.ts';

const OTHERS_READ = 0o004;

const isMissing = (error: unknown): boolean =>
  ['ENOENT', 'ENOTDIR'].includes((error as NodeJS.ErrnoException).code ?? '');

/** Undefined if there is no such file. */
export function readOptionalFile(path: string): Uint8Array | undefined {
  try {
    return statSync(path).isDirectory() ? undefined : readFileSync(path);
  } catch (error) {
    if (isMissing(error)) return undefined;
    throw error;
  }
}

/** Follows symbolic links. Stops at the limits, so a large tree or a loop of links costs little. */
function readTree(root: string): LocalContent {
  const type = statSync(root).isDirectory() ? 'directory' : 'file';
  const files: LocalFile[] = [];
  const emptyFolders: string[] = [];
  const paths = [''];
  let bytes = 0;
  for (const path of paths) {
    const full = join(root, path);
    const stats = statSync(full);
    if (stats.isDirectory()) {
      const names = readdirSync(full).sort();
      if (names.length === 0 && path !== '') emptyFolders.push(path);
      for (const name of names) paths.push(path === '' ? name : `${path}/${name}`);
    } else if (!stats.isFile()) return { type: 'special' };
    else bytes += stats.size;
    if (bytes > UPLOAD_LIMIT.bytes || paths.length > UPLOAD_LIMIT.files + 1)
      return { type: 'too-large' };
    if (stats.isFile()) {
      const isExecutable = (stats.mode & 0o100) !== 0;
      const access = (stats.mode & OTHERS_READ) === 0 ? ({ isPrivate: true } as const) : {};
      files.push({
        path: path || basename(root),
        bytes: readFileSync(full),
        isExecutable,
        ...access,
      });
    }
  }
  return { type, files, ...(emptyFolders.length > 0 && { emptyFolders }) };
}

function isDirectory(path: string): boolean {
  try {
    return statSync(path).isDirectory();
  } catch {
    // A path that cannot be reached is probably in the directory of a container's user.
    return true;
  }
}

export function readLocalContent(path: string): LocalContent {
  const kind = isDirectory(path) ? ({ isFolder: true } as const) : {};
  try {
    const content = readTree(path);
    return 'files' in content ? content : { ...content, ...kind };
  } catch (error) {
    const isRoot = (error as NodeJS.ErrnoException).path === path;
    if (isRoot && isMissing(error)) return { type: 'missing' };
    return { type: 'unreadable', reason: (error as Error).message, ...kind };
  }
}
