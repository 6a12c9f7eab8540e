// Resolves a subPath in a volume and, for engines that mount volumes, bind-mounts it under the pod's own directory.

import type { Stats } from 'node:fs';
import { lstat, mkdir, rm, stat, writeFile } from 'node:fs/promises';
import { dirname } from 'node:path';
import { openContained } from './contained-path.ts';
import { bindMount } from './mount-table.ts';
import { makeTraversableDirectory } from './pod-directories.ts';

export interface SubPathRequest {
  readonly root: string;
  readonly subPath: string;
  /** Where the subPath is bind-mounted, so that no pod can replace it. Absent if the resolved path is used directly. */
  readonly target?: string | undefined;
}

/** The target must not be a mount point yet. Returns the path for the container; throws disk errors. */
export async function prepareSubPath({ root, subPath, target }: SubPathRequest): Promise<string> {
  const contained = await openContained(root, subPath);
  try {
    if (target === undefined || contained.fixed === undefined) return contained.path;
    await makeTarget(target, await stat(contained.fixed));
    await bindMount(contained.fixed, target);
    return target;
  } finally {
    await contained.close();
  }
}

/** The target of a mount must be of the same type as its source. */
async function makeTarget(target: string, source: Stats): Promise<void> {
  await makeTraversableDirectory(dirname(target));
  const found = await lstat(target).catch(() => undefined);
  if (found !== undefined && found.isDirectory() !== source.isDirectory())
    await rm(target, { recursive: true });
  if (source.isDirectory()) await mkdir(target, { recursive: true });
  else await writeFile(target, '', { flag: 'a' });
}
