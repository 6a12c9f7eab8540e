// Stores backups in a directory of this machine, which may be a network mount.

import { createWriteStream, existsSync } from 'node:fs';
import { mkdir, readdir, rm, stat } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { nodeDisk } from '../../../../consensus/index.ts';
import { replaceFile } from '../../../../runtime/index.ts';
import { volumeFolder } from '../backup-file.ts';
import type { ReadableDestination } from '../backup-destination.ts';

export function directoryDestination(directory: string, signal: AbortSignal): ReadableDestination {
  /** The directory is never created here: a missing one may be a disk that is not mounted. */
  const assertThere = async (): Promise<void> => {
    const found = await stat(directory).catch(() => undefined);
    if (found?.isDirectory() === true) return;
    throw new Error(
      `the directory ${directory} does not exist on this machine: create or mount it`,
    );
  };
  const draftOf = (name: string): string => join(directory, `${name}.part`);
  return {
    write: async (name, bytes) => {
      await assertThere();
      await replaceFile(join(directory, name), async (temporary) => {
        await mkdir(dirname(temporary), { recursive: true, mode: 0o700 });
        await pipeline(bytes, createWriteStream(temporary, { mode: 0o600, flush: true }), {
          signal,
        });
      });
    },
    list: async (folder = '') => {
      await assertThere();
      const path = join(directory, folder);
      return existsSync(path) ? readdir(path) : [];
    },
    open: (name) => nodeDisk().open(join(directory, name), 'read'),
    remove: async (name) => {
      await rm(join(directory, volumeFolder(name)), { recursive: true, force: true });
      await rm(join(directory, name));
    },
    clear: (name) => rm(draftOf(name), { force: true }),
  };
}
