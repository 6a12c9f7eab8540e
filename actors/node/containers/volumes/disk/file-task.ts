// File operations inside volumes. file-worker.ts decides whether the peer or a helper process runs them.

import type { Stats } from 'node:fs';
import { mkdir, realpath, stat, writeFile } from 'node:fs/promises';
import { SkeinError } from '../../../../../runtime/index.ts';
import { decideHostPath, type FileType, type HostPathType } from '../host-path-type.ts';
import type { PodUser } from '../volume-disk.ts';
import { giveToGroup, giveToUser, type Depth } from './ownership.ts';
import { prepareSubPath, type SubPathRequest } from './sub-path.ts';

export type FileTask =
  /** Returns the path for the container. */
  | ({ readonly type: 'sub-path' } & SubPathRequest)
  /** Makes a pod the owner of the volume's content. Error: not-found. */
  | {
      readonly type: 'claim';
      readonly path: string;
      readonly depth: Depth;
      readonly group?: number | undefined;
      readonly user?: PodUser | undefined;
    }
  /** Returns the path's `FileType`. */
  | { readonly type: 'file-type'; readonly path: string }
  /** Checks a hostPath volume's type. Error: invalid, if the path is of another type. */
  | {
      readonly type: 'host-path';
      readonly path: string;
      readonly wanted: HostPathType;
    };

/** Throws disk errors. Reports progress after each file, because there may be very many files. */
export async function doFileTask(
  task: FileTask,
  onProgress: () => void = () => undefined,
): Promise<string> {
  switch (task.type) {
    case 'sub-path':
      return prepareSubPath(task);
    case 'file-type':
      return typeOf(await stat(task.path).catch(() => undefined));
    case 'claim':
      await giveClaim(task, onProgress);
      return '';
    default:
      await checkHostPath(task.path, task.wanted);
      return '';
  }
}

async function giveClaim(
  { path, depth, group, user }: Extract<FileTask, { type: 'claim' }>,
  onProgress: () => void,
): Promise<void> {
  // The path of a `local` volume may be a link, which its mount follows too.
  const root = await realpath(path).catch(() => undefined);
  if (root === undefined) {
    throw new SkeinError('not-found', `path "${path}" does not exist on this node`);
  }
  if (group !== undefined) await giveToGroup(root, group, depth, onProgress);
  if (user !== undefined) await giveToUser(root, user, onProgress);
}

async function checkHostPath(path: string, type: HostPathType): Promise<void> {
  const found = await stat(path).catch((error: NodeJS.ErrnoException) => {
    if (error.code === 'ENOENT' || error.code === 'ENOTDIR') return undefined;
    throw error;
  });
  const verdict = decideHostPath(path, type, typeOf(found));
  if (typeof verdict !== 'string') throw new SkeinError('invalid', verdict.refusal);
  if (verdict === 'make-directory') await mkdir(path, { recursive: true, mode: 0o755 });
  if (verdict === 'make-file') await writeFile(path, '', { flag: 'a', mode: 0o644 });
}

function typeOf(found: Stats | undefined): FileType {
  if (found === undefined) return 'none';
  if (found.isDirectory()) return 'directory';
  if (found.isFile()) return 'file';
  if (found.isSocket()) return 'socket';
  if (found.isBlockDevice()) return 'block';
  return found.isCharacterDevice() ? 'character' : 'other';
}
