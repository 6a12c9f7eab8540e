import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { createBlobDownloads } from '../../../../actors/node/images/blob-downloads.ts';
import type { BlobSource } from '../../../../actors/node/images/blob-download.ts';
import type { BlobFiles } from '../../../../actors/node/images/blob-files.ts';
import { ok } from '../../../../runtime/index.ts';
import { createTestClock } from '../../api/api-fixture.ts';

const WHOLE = Buffer.from('a layer');
const DIGEST = `sha256:${createHash('sha256').update(WHOLE).digest('hex')}`;

/** In memory; `names` are those that exist. */
function filesWith(...names: string[]): BlobFiles & { readonly names: Set<string> } {
  const all = new Set(names);
  return {
    names: all,
    left: async () => [...all],
    open: async (digest) => {
      const bytes = Buffer.alloc(WHOLE.length);
      all.add(digest);
      return {
        firstBytes: 0,
        write: async (piece, at) => bytes.set(piece, at),
        read: async (at, most) => bytes.subarray(at, at + most),
        clear: async () => undefined,
        close: async () => undefined,
        remove: async () => void all.delete(digest),
      };
    },
  };
}

describe('blob downloads of a machine', () => {
  it('are shared by all readers, and removed after a minute without requests', async () => {
    const clock = createTestClock();
    const files = filesWith('sha256:left');
    const arrivals = createBlobDownloads(files, clock);
    let asked = 0;
    const source: BlobSource = {
      name: 'a peer',
      isFetcher: false,
      open: async () => {
        asked += 1;
        const bytes = async function* () {
          yield WHOLE;
        };
        return ok({ sizeBytes: WHOLE.length, bytes: bytes() });
      },
    };
    const read = async (): Promise<string> => {
      const opened = await arrivals.follow(DIGEST, [source], 0);
      assert.ok(opened.ok);
      const pieces: Uint8Array[] = [];
      for await (const piece of opened.value.bytes) pieces.push(piece);
      return Buffer.concat(pieces).toString();
    };
    assert.deepEqual(await Promise.all([read(), read(), read()]), Array(3).fill('a layer'));
    assert.equal(asked, 1);
    await clock.advance(50_000);
    assert.deepEqual([...files.names], ['sha256:left', DIGEST]);
    await clock.advance(50_000);
    assert.deepEqual([...files.names], []);
    assert.equal(await read(), 'a layer');
    arrivals.close();
  });
});
