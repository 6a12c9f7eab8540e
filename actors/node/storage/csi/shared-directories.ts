// The directories that drivers share with this node. The peer never looks into what is mounted there.

import { chmodSync, mkdirSync } from 'node:fs';
import { chmod, mkdir, rmdir, unlink } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { asSkeinError, failed, ok } from '../../../../runtime/index.ts';
import { makePassage, PASSAGE } from '../../containers/volumes/disk/pod-directories.ts';
import type { DriverDirectories } from './csi-driver.ts';
import { DRIVERS_PLACES } from './driver-paths.ts';

/** What manifests of drivers call the directory for sockets. They expect the others beside it. */
const REGISTRY = 'plugins_registry';

/** `registry` is the directory for sockets. Pods that run as processes reach their volumes through those beside it. */
export function openSharedDirectories(registry: string): DriverDirectories {
  const root = dirname(registry);
  const places = DRIVERS_PLACES.map((place) => join(root, place));
  // A running driver has these mounted. If one were made anew, the driver would still see the old one.
  const isKept = (path: string): boolean =>
    places.some((place) => `${place}/`.startsWith(`${path}/`));
  if (basename(registry) === REGISTRY) for (const path of [registry, ...places]) makeEarly(path);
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
        for (let at = dirname(path); at.startsWith(`${root}/`) && !isKept(at); at = dirname(at)) {
          await rmdir(at);
        }
        return ok(undefined);
      } catch (error) {
        const { code = '' } = error as NodeJS.ErrnoException;
        // Others are in the directory above, or it is already gone.
        return ['ENOTEMPTY', 'EEXIST', 'ENOENT'].includes(code)
          ? ok(undefined)
          : failed(asSkeinError(error));
      }
    },
  };
}

/** Drivers do not start without it. A peer that may not make it has no drivers of volumes either. */
function makeEarly(path: string): void {
  try {
    if (mkdirSync(path, { recursive: true, mode: PASSAGE }) !== undefined) chmodSync(path, PASSAGE);
  } catch {
    // Whoever needs it hears the reason from `make`.
  }
}

/** After a restart of the peer, a volume is mounted there already, and its server may not answer whoever looks. */
async function makeOne(path: string): Promise<void> {
  await makePassage(dirname(path));
  try {
    await mkdir(path, { mode: PASSAGE });
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'EEXIST') return;
    throw error;
  }
  await chmod(path, PASSAGE);
}

/** A mounted one is busy, and a directory with files is an error: nobody's data is removed. */
async function removeOne(path: string): Promise<void> {
  try {
    await rmdir(path);
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === 'ENOTDIR') await unlink(path);
    else if (code !== 'ENOENT') throw error;
  }
}
