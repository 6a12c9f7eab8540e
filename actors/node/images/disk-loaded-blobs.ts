// Adapter: stores the blobs of loaded images as files in one directory.
//
//   sha256-HEX, sha256-HEX.part       a complete blob, and an incomplete one
//   NAMESPACE@sha256-HEX.part         what a namespace has sent of a blob so far
//   NAMESPACE@sha256-HEX              empty: a receipt for a blob that the namespace has sent completely

import { createHash } from 'node:crypto';
import { createReadStream } from 'node:fs';
import {
  mkdir,
  open,
  readdir,
  rename,
  rm,
  stat,
  statfs,
  utimes,
  writeFile,
} from 'node:fs/promises';
import { join } from 'node:path';
import { createTurns, failed, ok, SkeinError, type Result } from '../../../runtime/index.ts';
import type { BlobUploads, LoadedBlobs } from './loaded-blobs.ts';

const DAY_MS = 86_400_000;
/** How often a blob that is in use gets a new modification time. */
const TOUCH_INTERVAL_MS = 3_600_000;
const PART = '.part';
/** A namespace's uploads leave this much of the disk free, because the Raft log is on it too. */
const RESERVED_BYTES = 1 << 30;

const fileNameOf = (digest: string): string => digest.replace(':', '-');

const sizeOf = (path: string): Promise<number | undefined> =>
  stat(path).then(
    ({ size }) => size,
    () => undefined,
  );

const readFrom = (path: string, start: number): AsyncIterable<Buffer> =>
  createReadStream(path, { start, highWaterMark: 256 * 1024 });

async function append(
  part: string,
  digest: string,
  offset: number,
  bytes: Uint8Array,
): Promise<Result<number>> {
  const file = await open(part, 'a', 0o600);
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
}

async function verifyAndRename(part: string, whole: string, digest: string): Promise<Result<void>> {
  const hash = createHash('sha256');
  for await (const bytes of readFrom(part, 0)) hash.update(bytes);
  if (`sha256:${hash.digest('hex')}` !== digest) {
    await rm(part);
    return failed(
      new SkeinError('corrupt', `the data received for ${digest} has a different digest`),
    );
  }
  const file = await open(part, 'r');
  try {
    await file.sync();
  } finally {
    await file.close();
  }
  await rename(part, whole);
  return ok(undefined);
}

export function createDiskLoadedBlobs(
  directory: string,
  reservedBytes: number = RESERVED_BYTES,
): LoadedBlobs {
  // A chunk that arrived between the hash and the rename would corrupt a blob that other images share.
  const takeTurns = createTurns();
  const makeDirectory = (): Promise<unknown> => mkdir(directory, { recursive: true, mode: 0o700 });

  /** `prefix` is empty for all blobs of this peer. */
  const uploadsOf = (prefix: string): BlobUploads => {
    const wholeOf = (digest: string): string => join(directory, fileNameOf(digest));
    const receiptOf = (digest: string): string => join(directory, prefix + fileNameOf(digest));
    const partOf = (digest: string): string => `${receiptOf(digest)}${PART}`;
    const size: BlobUploads['size'] = async (digest) =>
      prefix === '' || (await sizeOf(receiptOf(digest))) !== undefined
        ? sizeOf(wholeOf(digest))
        : undefined;
    return {
      size,
      begun: async (digest) => (await sizeOf(partOf(digest))) ?? 0,
      open: async (digest, offset) => {
        const sizeBytes = await size(digest);
        if (sizeBytes === undefined)
          return failed(new SkeinError('not-found', `${digest} not found on this peer`));
        return ok({ sizeBytes, bytes: readFrom(wholeOf(digest), offset) });
      },
      add: (digest, offset, bytes) =>
        takeTurns(partOf(digest), async () => {
          await makeDirectory();
          return append(partOf(digest), digest, offset, bytes);
        }),
      finish: (digest) =>
        takeTurns(partOf(digest), async () => {
          const finished = await verifyAndRename(partOf(digest), wholeOf(digest), digest);
          if (finished.ok && prefix !== '') await writeFile(receiptOf(digest), '', { mode: 0o600 });
          return finished;
        }),
    };
  };

  return {
    ...uploadsOf(''),
    sentBy: (namespace) => {
      const uploads = uploadsOf(`${namespace}@`);
      return {
        ...uploads,
        add: async (digest, offset, bytes) => {
          await makeDirectory();
          const { bavail, bsize } = await statfs(directory);
          if (bavail * bsize >= reservedBytes) return uploads.add(digest, offset, bytes);
          const why = `this peer's disk has less than ${reservedBytes / 2 ** 30} GiB free: ask an administrator to free space, or use another peer`;
          return failed(new SkeinError('too-large', why));
        },
      };
    },
    removeOthers: async (digests) => {
      const names = new Set([...digests].map(fileNameOf));
      for (const name of await readdir(directory).catch(() => [])) {
        const path = join(directory, name);
        const now = new Date();
        // A transfer may have renamed the file.
        const found = await stat(path).catch(() => undefined);
        const ageMs = found === undefined ? 0 : now.getTime() - found.mtimeMs;
        if (!names.has(name.replace(PART, ''))) {
          if (ageMs > DAY_MS) await rm(path, { force: true });
        } else if (ageMs > TOUCH_INTERVAL_MS) await utimes(path, now, now);
      }
    },
  };
}
