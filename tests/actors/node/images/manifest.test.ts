// Manifests are limited by their bytes and by the cost of parsing them.

import assert from 'node:assert/strict';
import { blobsOf } from '../../../../actors/node/images/image-loading.ts';
import type { LoadedBlobs } from '../../../../actors/node/images/loaded-blobs.ts';
import { MANIFEST_LIMIT_BYTES, readManifest } from '../../../../actors/node/images/manifest.ts';
import { singleChunk } from '../../../../actors/objects/images/engine-content.ts';
import { ok } from '../../../../runtime/index.ts';

const read = (text: string): Promise<Buffer> => readManifest(singleChunk(Buffer.from(text)));

describe('a manifest', () => {
  it('may have 8 MiB', async () => {
    assert.equal((await read(' '.repeat(MANIFEST_LIMIT_BYTES))).length, MANIFEST_LIMIT_BYTES);
    await assert.rejects(read(' '.repeat(MANIFEST_LIMIT_BYTES + 1)), { code: 'too-large' });
  });

  it('may have 100,000 JSON values', async () => {
    const list = (count: number): string => JSON.stringify(Array(count).fill(0));
    assert.equal((await read(list(100_000))).toString(), list(100_000));
    await assert.rejects(read(list(100_001)), /exceeds 100000 JSON values/);
  });

  it('of a loaded image may name 20,000 blobs', async () => {
    const digest = `sha256:${'0'.repeat(64)}`;
    const load = (count: number): ReturnType<typeof blobsOf> => {
      const bytes = Buffer.from(
        JSON.stringify({ layers: Array.from({ length: count }, () => ({ digest, size: 1 })) }),
      );
      const kept: Pick<LoadedBlobs, 'open' | 'size'> = {
        open: async () => ok({ sizeBytes: bytes.length, bytes: singleChunk(bytes) }),
        size: async () => 1,
      };
      return blobsOf(kept as LoadedBlobs, digest);
    };
    assert.ok((await load(20_000)).ok);
    for (const count of [20_001, 40_000]) {
      const refused = await load(count);
      assert.equal(!refused.ok && refused.error.code, 'too-large');
    }
  });
});
