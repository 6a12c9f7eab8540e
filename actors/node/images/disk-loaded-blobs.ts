// Adapter: stores the blobs of loaded images as files in one directory. Incomplete files have a suffix.

import { createHash } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { mkdir, open, readdir, rename, rm, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { failed, ok, SkeinError } from '../../../runtime/index.ts';
import type { LoadedBlobs } from './loaded-blobs.ts';

const DAY_MS = 86_400_000;
const PART = '.part';

export function createDiskLoadedBlobs(directory: string): LoadedBlobs {
  const wholeOf = (digest: string): string => join(directory, digest.replace(':', '-'));
  const partOf = (digest: string): string => `${wholeOf(digest)}${PART}`;
  const sizeOf = (path: string): Promise<number | undefined> =>
    stat(path).then(
      ({ size }) => size,
      () => undefined,
    );
  return {
    size: (digest) => sizeOf(wholeOf(digest)),
    begun: async (digest) => (await sizeOf(partOf(digest))) ?? 0,
    open: async (digest, offset) => {
      const path = wholeOf(digest);
      const sizeBytes = await sizeOf(path);
      if (sizeBytes === undefined)
        return failed(new SkeinError('not-found', `${digest} not found on this peer`));
      return ok({ sizeBytes, bytes: readFrom(path, offset) });
    },
    add: async (digest, offset, bytes) => {
      await mkdir(directory, { recursive: true, mode: 0o700 });
      const file = await open(partOf(digest), 'a', 0o600);
      try {
        const { size } = await file.stat();
        if (size !== offset) {
          const why = `${size} bytes of ${digest} have been received, so the next chunk must begin at that offset, not at ${offset}`;
          return failed(new SkeinError('conflict', why));
        }
        await file.appendFile(bytes);
        return ok(size + bytes.length);
      } finally {
        await file.close();
      }
    },
    finish: async (digest) => {
      const path = partOf(digest);
      const hash = createHash('sha256');
      for await (const bytes of readFrom(path, 0)) hash.update(bytes);
      if (`sha256:${hash.digest('hex')}` !== digest) {
        await rm(path);
        return failed(
          new SkeinError('corrupt', `the data received for ${digest} has a different digest`),
        );
      }
      const file = await open(path, 'r');
      try {
        await file.sync();
      } finally {
        await file.close();
      }
      await rename(path, wholeOf(digest));
      return ok(undefined);
    },
    removeOthers: async (digests) => {
      const names = new Set([...digests].map((digest) => digest.replace(':', '-')));
      for (const name of await readdir(directory).catch(() => [])) {
        if (names.has(name.replace(PART, ''))) continue;
        const path = join(directory, name);
        const { mtimeMs } = await stat(path);
        if (Date.now() - mtimeMs > DAY_MS) await rm(path, { force: true });
      }
    },
  };
}

const readFrom = (path: string, start: number): AsyncIterable<Buffer> =>
  createReadStream(path, { start, highWaterMark: 256 * 1024 });
