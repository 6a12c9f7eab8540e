import assert from 'node:assert/strict';
import { createHash, randomBytes } from 'node:crypto';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createBlobFetcher } from '../../../../actors/node/images/blob-fetcher.ts';
import { createDiskLoadedBlobs } from '../../../../actors/node/images/disk-loaded-blobs.ts';
import type { OpenBlob } from '../../../../actors/objects/images/engine-content.ts';
import { ok, type Result } from '../../../../runtime/index.ts';

const KIB = 1 << 10;
const CONTENT = randomBytes(2_560 * KIB);
const digest = `sha256:${createHash('sha256').update(CONTENT).digest('hex')}`;

/** Sends chunks of 16 KiB, and fails when it has reached `endBytes` before the end of the blob. */
const sourceUpTo =
  (endBytes: number) =>
  async (_digest: string, offset: number): Promise<Result<OpenBlob>> => {
    async function* send(): AsyncGenerator<Uint8Array> {
      for (let at = offset; at < endBytes; at += 16 * KIB)
        yield CONTENT.subarray(at, at + 16 * KIB);
      if (endBytes < CONTENT.length) throw new Error('the link is lost');
    }
    return ok({ sizeBytes: CONTENT.length, bytes: send() });
  };

describe('the blob fetcher', () => {
  it('writes a mebibyte at a time, and continues after the last byte of a source that failed', async () => {
    const path = mkdtempSync(join(tmpdir(), 'skein-blobs-'));
    const disk = createDiskLoadedBlobs(path);
    const writtenKib: number[] = [];
    const add: typeof disk.add = (name, offset, bytes) => {
      writtenKib.push(bytes.length / KIB);
      return disk.add(name, offset, bytes);
    };
    const sources = [sourceUpTo(1_056 * KIB), sourceUpTo(CONTENT.length)];
    try {
      const fetchBlob = createBlobFetcher({ ...disk, add }, sources);
      assert.deepEqual(await fetchBlob({ digest, sizeBytes: CONTENT.length }), ok(undefined));
      assert.deepEqual(writtenKib, [1_024, 32, 1_024, 480]);
    } finally {
      rmSync(path, { recursive: true });
    }
  });
});
