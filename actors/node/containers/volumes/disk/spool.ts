// Buffers a stream in a temporary file, so that its source need not wait for a slow reader.

import { randomUUID } from 'node:crypto';
import { open, statfs, unlink } from 'node:fs/promises';
import type { Readable } from 'node:stream';
import { SkeinError } from '../../../../../runtime/index.ts';

/** A directory that is on disk, unlike /tmp on many systems. */
const DIRECTORY = '/var/tmp';

/** Reads `source` to its end. The file has no name, so nothing is left of it when the stream closes or this peer dies. */
export async function spool(source: () => AsyncIterable<Uint8Array>): Promise<Readable> {
  const { bavail, bsize } = await statfs(DIRECTORY);
  let leftBytes = (bavail * bsize) / 2;
  const path = `${DIRECTORY}/skein-spool-${randomUUID()}`;
  const file = await open(path, 'wx+', 0o600);
  try {
    await unlink(path);
    for await (const chunk of source()) {
      leftBytes -= chunk.length;
      if (leftBytes < 0) {
        throw new SkeinError(
          'too-large',
          `it needs more than half of the free space in ${DIRECTORY}`,
        );
      }
      await file.appendFile(chunk);
    }
  } catch (error) {
    await file.close();
    throw error;
  }
  return file.createReadStream({ start: 0 });
}
