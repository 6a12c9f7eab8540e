// The directories that CSI drivers share with this node. The peer never reads what is mounted there.

import { chmodSync, mkdirSync } from 'node:fs';
import { chmod, mkdir, rmdir, unlink } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { asSkeinError, failed, ok } from '../../../../runtime/index.ts';
import {
  makeTraversableDirectory,
  TRAVERSE_MODE,
} from '../../containers/volumes/disk/pod-directories.ts';
import type { DriverDirectories } from './csi-driver.ts';
import { DRIVER_DIRECTORIES } from './driver-paths.ts';

/** The name of the registration directory in drivers' manifests. They expect the other directories beside it. */
const REGISTRY = 'plugins_registry';

/** `registry` is the registration directory. Pods that run as processes reach their volumes through its siblings. */
export function openSharedDirectories(registry: string): DriverDirectories {
  const root = dirname(registry);
  const directories = DRIVER_DIRECTORIES.map((directory) => join(root, directory));
  // A running CSI driver has these directories mounted. If a directory were recreated, the driver would still see the
  // old directory.
  const isRetained = (path: string): boolean =>
    directories.some((directory) => `${directory}/`.startsWith(`${path}/`));
  if (basename(registry) === REGISTRY)
    for (const path of [registry, ...directories]) makeEarly(path);
  return {
    root,
    make: async (path) => {
      try {
        await makeOne(path);
        return ok(undefined);
      } catch (error) {
        return failed(asSkeinError(error));
      }
    },
    remove: async (path) => {
      try {
        await removeOne(path);
        for (
          let at = dirname(path);
          at.startsWith(`${root}/`) && !isRetained(at);
          at = dirname(at)
        ) {
          await rmdir(at);
        }
        return ok(undefined);
      } catch (error) {
        const { code = '' } = error as NodeJS.ErrnoException;
        // The parent directory has other entries, or is already gone.
        return ['ENOTEMPTY', 'EEXIST', 'ENOENT'].includes(code)
          ? ok(undefined)
          : failed(asSkeinError(error));
      }
    },
  };
}

/** Drivers do not start without this directory. A peer that may not create it has no CSI drivers either. */
function makeEarly(path: string): void {
  try {
    if (mkdirSync(path, { recursive: true, mode: TRAVERSE_MODE }) !== undefined)
      chmodSync(path, TRAVERSE_MODE);
  } catch {
    // `make` reports the error when the directory is needed.
  }
}

/**
 * After a restart of the peer a volume may already be mounted at the path, and a `stat` could hang on the volume's
 * server.
 */
async function makeOne(path: string): Promise<void> {
  await makeTraversableDirectory(dirname(path));
  try {
    await mkdir(path, { mode: TRAVERSE_MODE });
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'EEXIST') return;
    throw error;
  }
  await chmod(path, TRAVERSE_MODE);
}

/** Fails for a mount point and for a directory with files, so no data is ever removed. */
async function removeOne(path: string): Promise<void> {
  try {
    await rmdir(path);
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === 'ENOTDIR') await unlink(path);
    else if (code !== 'ENOENT') throw error;
  }
}
