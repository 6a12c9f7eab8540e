import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { startDownload, type BlobSource } from '../../../../actors/node/images/blob-download.ts';
import type { BlobFile } from '../../../../actors/node/images/blob-files.ts';
import type { OpenBlob } from '../../../../actors/objects/images/engine-content.ts';
import { failed, ok, SkeinError } from '../../../../runtime/index.ts';

const WHOLE = Buffer.from('a layer of an image, '.repeat(20_000));
const DIGEST = `sha256:${createHash('sha256').update(WHOLE).digest('hex')}`;
const HALF = WHOLE.length / 2;

function memoryFile(first: Uint8Array = Buffer.alloc(0)): BlobFile {
  const bytes = Buffer.alloc(WHOLE.length);
  bytes.set(first);
  return {
    firstBytes: first.length,
    write: async (piece, at) => bytes.set(piece, at),
    read: async (at, most) => Buffer.from(bytes.subarray(at, at + most)),
    clear: async () => void bytes.fill(0),
    close: async () => undefined,
    remove: async () => undefined,
  };
}

/** Sends from the offset that it is asked for, and breaks off after so many bytes. */
function sourceOf(bytes: Buffer, most = Infinity): BlobSource & { readonly asked: number[] } {
  const asked: number[] = [];
  return {
    name: 'a peer',
    isFetcher: false,
    asked,
    open: async (offset) => {
      asked.push(offset);
      const end = Math.min(bytes.length, offset + most);
      const send = async function* () {
        for (let at = offset; at < end; at += 10_000) {
          yield bytes.subarray(at, Math.min(end, at + 10_000));
        }
        if (end < bytes.length) throw new SkeinError('unavailable', 'the link was lost');
      };
      return ok({ sizeBytes: bytes.length, bytes: send() });
    },
  };
}

const nobody: BlobSource = {
  name: 'nobody',
  isFetcher: false,
  open: async () => failed(new SkeinError('not-found', 'it is not here')),
};

async function read(
  opened: Promise<{ ok: true; value: OpenBlob } | { ok: false }>,
): Promise<Buffer> {
  const found = await opened;
  assert.ok(found.ok);
  const pieces: Uint8Array[] = [];
  for await (const piece of found.value.bytes) pieces.push(piece);
  return Buffer.concat(pieces);
}

describe('a blob download', () => {
  it('resumes where a source broke off, from it or from the next, for all readers', async () => {
    const [weak, strong] = [sourceOf(WHOLE, HALF / 2), sourceOf(WHOLE)];
    let isLost = false;
    const dying: BlobSource = {
      ...weak,
      open: async (offset) => {
        if (offset >= HALF) isLost = true;
        return isLost ? nobody.open(offset) : weak.open(offset);
      },
    };
    const arrival = startDownload(DIGEST, memoryFile(), [nobody, dying, strong]);
    const [whole, rest] = await Promise.all([read(arrival.open(0)), read(arrival.open(HALF))]);
    assert.ok(whole.equals(WHOLE));
    assert.ok(rest.equals(WHOLE.subarray(HALF)));
    assert.deepEqual([weak.asked, strong.asked], [[0, HALF / 2], [HALF]]);
  });

  it('resumes where an earlier run of this peer stopped', async () => {
    const source = sourceOf(WHOLE);
    const arrival = startDownload(DIGEST, memoryFile(WHOLE.subarray(0, HALF)), [source]);
    assert.ok((await read(arrival.open(0))).equals(WHOLE));
    assert.deepEqual(source.asked, [HALF]);
  });

  it('never completes with wrong bytes, and uses another source then', async () => {
    const wrong = Buffer.from(WHOLE);
    wrong[100] = 0;
    const arrival = startDownload(DIGEST, memoryFile(), [sourceOf(wrong), sourceOf(WHOLE)]);
    await assert.rejects(read(arrival.open(0)), { code: 'corrupt' });
    assert.ok((await read(arrival.open(0))).equals(WHOLE));
  });

  it('is reported as corrupt to readers of the wrong bytes, whatever is wrong with the next source', async () => {
    const wrong = Buffer.from(WHOLE);
    wrong[100] = 0;
    for (const next of [[nobody, sourceOf(WHOLE)], [nobody]]) {
      const arrival = startDownload(DIGEST, memoryFile(), [sourceOf(wrong), ...next]);
      await assert.rejects(read(arrival.open(0)), { code: 'corrupt' });
    }
  });

  it('restarts from one source if the partial data is wrong', async () => {
    const arrival = startDownload(DIGEST, memoryFile(Buffer.alloc(HALF)), [sourceOf(WHOLE)]);
    await read(arrival.open(0)).catch(() => undefined);
    assert.ok((await read(arrival.open(0))).equals(WHOLE));
  });

  it('needs no source if an earlier run of this peer had all of it', async () => {
    const arrival = startDownload(DIGEST, memoryFile(WHOLE), [nobody]);
    assert.ok((await read(arrival.open(0))).equals(WHOLE));
  });

  it('says why when no source has it', async () => {
    const opened = await startDownload(DIGEST, memoryFile(), [nobody]).open(0);
    assert.match(opened.ok ? '' : opened.error.message, /nobody: it is not here/);
  });
});
