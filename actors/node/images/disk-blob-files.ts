// Adapter: stores blob downloads as files in one directory.

import { constants } from 'node:fs';
import { mkdir, open, readdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { isDigest } from '../../objects/images/engine-content.ts';
import type { BlobFiles } from './blob-files.ts';

/** Not every file system allows colons in names. */
const fileOf = (digest: string): string => digest.replace(':', '-');

export function createDiskBlobFiles(directory: string): BlobFiles {
  return {
    open: async (digest) => {
      await mkdir(directory, { recursive: true, mode: 0o700 });
      const path = join(directory, fileOf(digest));
      const file = await open(path, constants.O_RDWR | constants.O_CREAT, 0o600);
      const { size } = await file.stat();
      return {
        firstBytes: size,
        write: async (bytes, at) => {
          for (let done = 0; done < bytes.length;) {
            const { bytesWritten } = await file.write(bytes, done, bytes.length - done, at + done);
            done += bytesWritten;
          }
        },
        read: async (at, most) => {
          const { bytesRead, buffer } = await file.read(Buffer.allocUnsafe(most), 0, most, at);
          return buffer.subarray(0, bytesRead);
        },
        clear: () => file.truncate(0),
        close: () => file.close(),
        remove: async () => {
          await rm(path, { force: true });
          await file.close();
        },
      };
    },
    left: async () => {
      const names = await readdir(directory).catch(() => []);
      return names.map((name) => name.replace('-', ':')).filter(isDigest);
    },
  };
}
