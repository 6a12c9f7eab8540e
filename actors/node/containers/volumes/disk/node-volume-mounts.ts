// Adapter: mounts file systems for volumes with mount(8), each in its own directory.
//
// The peer itself never accesses these directories, because an unresponsive server would block it.

import { rmdir } from 'node:fs/promises';
import { join } from 'node:path';
import { asSkeinError, failed, ok, SkeinError } from '../../../../../runtime/index.ts';
import type { Logger, Result } from '../../../../../runtime/index.ts';
import type { VolumeMounts } from '../volume-mounts.ts';
import { runSystemTool } from './system-tool.ts';
import { mountsBelow } from './mount-table.ts';
import { makeTraversableDirectory } from './pod-directories.ts';
import { refusalOf } from './volume-programs.ts';

const MOUNT_TIMEOUT_MS = 45_000;
const UNMOUNT_TIMEOUT_MS = 20_000;

export const createNodeVolumeMounts = (directory: string, log: Logger): VolumeMounts => {
  const mountsPath = join(directory, 'mounts');
  return {
    mount: async ({ id, type, source, options }) => {
      const refused = refusalOf(type);
      if (refused !== undefined) return failed(new SkeinError('unsupported', refused));
      const path = join(mountsPath, id);
      try {
        if ((await mountsBelow(path)).includes(path)) return ok(path);
        await makeTraversableDirectory(directory, mountsPath, path);
      } catch (error) {
        return failed(asSkeinError(error));
      }
      const optionList = options.filter((option) => option !== '').join();
      // Anyone who may create pods chooses the source, and must not be able to inject options of mount(8).
      const args = [
        '-t',
        type,
        ...(optionList === '' ? [] : ['-o', optionList]),
        '--',
        source,
        path,
      ];
      const mounted = await runSystemTool(MOUNT_TIMEOUT_MS, 'mount', args);
      return mounted.ok ? ok(path) : mounted;
    },
    unmount: async (id) => {
      const path = join(mountsPath, id);
      try {
        for (const target of await mountsBelow(path)) {
          const done = await unmount(target, log);
          if (!done.ok) return done;
        }
        await rmdir(path);
        await rmdir(mountsPath).catch(() => undefined);
        return ok(undefined);
      } catch (error) {
        const isGone = (error as NodeJS.ErrnoException).code === 'ENOENT';
        return isGone ? ok(undefined) : failed(asSkeinError(error));
      }
    },
  };
};

async function unmount(path: string, log: Logger): Promise<Result<unknown>> {
  const done = await runSystemTool(UNMOUNT_TIMEOUT_MS, 'umount', ['--no-canonicalize', path]);
  if (done.ok) return done;
  log.warn('failed to unmount a volume; trying a lazy unmount', { path, why: done.error.message });
  return runSystemTool(UNMOUNT_TIMEOUT_MS, 'umount', ['--no-canonicalize', '--lazy', path]);
}
