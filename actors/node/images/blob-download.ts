// One blob on its way to this machine: from one source after the other, and at once on to all who read it.
//
//   source --> file, hash --> readers
//      \-- breaks off: goes on from there, with the next source if need be
//
// The last piece is held back until the hash is right. So nobody takes wrong bytes for the blob.

import { createHash } from 'node:crypto';
import { asSkeinError, failed, ok, SkeinError } from '../../../runtime/index.ts';
import type { Result } from '../../../runtime/index.ts';
import type { OpenBlob } from '../../objects/images/engine-content.ts';
import type { BlobFile } from './blob-files.ts';

const PIECE_BYTES = 256 * 1024;
const HELD_BYTES = 64 * 1024;

export interface BlobSource {
  /** For messages. */
  readonly name: string;
  /** Whether it is a peer that may itself have to fetch the blob. */
  readonly isFetcher: boolean;
  readonly open: (offset: number) => Promise<Result<OpenBlob>>;
}

export interface BlobArrival {
  /** Waits until the size is known. Reading ends with `corrupt` if what was read turns out to be wrong. */
  readonly open: (offset: number) => Promise<Result<OpenBlob>>;
  readonly phase: () => 'arriving' | 'whole' | 'failed';
  /** Whether it waits for another peer that may wait for this one. */
  readonly asksFetcher: () => boolean;
}

export function beginArrival(
  digest: string,
  file: BlobFile,
  sources: readonly BlobSource[],
): BlobArrival {
  let hash = createHash('sha256');
  let hereBytes = 0;
  let sizeBytes: number | undefined;
  let phase: ReturnType<BlobArrival['phase']> = 'arriving';
  let failure = new SkeinError('not-found', `nobody has ${digest}`);
  /** Grows when all that had arrived was wrong. Whoever has read some of it has to forget that. */
  let attempt = 0;
  let asked: BlobSource | undefined;
  let waiting: (() => void)[] = [];
  const tell = (): void => {
    const told = waiting;
    waiting = [];
    for (const go of told) go();
  };
  const change = (): Promise<void> => new Promise((resolve) => waiting.push(resolve));

  const readAgain = async (): Promise<void> => {
    while (hereBytes < file.firstBytes) {
      const most = Math.min(PIECE_BYTES, file.firstBytes - hereBytes);
      const piece = await file.read(hereBytes, most);
      if (piece.length === 0) return;
      hash.update(piece);
      hereBytes += piece.length;
    }
  };
  const startOver = async (): Promise<void> => {
    hash = createHash('sha256');
    hereBytes = 0;
    attempt += 1;
    await file.clear();
  };
  const isRight = (): boolean => `sha256:${hash.copy().digest('hex')}` === digest;
  const take = async (blob: OpenBlob): Promise<void> => {
    if (hereBytes > blob.sizeBytes) await startOver();
    sizeBytes = blob.sizeBytes;
    tell();
    for await (const bytes of blob.bytes) {
      if (hereBytes + bytes.length > blob.sizeBytes) {
        throw new SkeinError('corrupt', 'it sends more than it said');
      }
      await file.write(bytes, hereBytes);
      hash.update(bytes);
      hereBytes += bytes.length;
      tell();
    }
  };
  /** Whether the blob is whole now. Goes on while the source gives anything. */
  const takeFrom = async (source: BlobSource): Promise<boolean> => {
    let isAllItsOwn = hereBytes === 0;
    for (;;) {
      const before = hereBytes;
      const opened = await source.open(hereBytes);
      if (!opened.ok) {
        failure = new SkeinError(opened.error.code, `${source.name}: ${opened.error.message}`);
        return false;
      }
      try {
        await take(opened.value);
      } catch (error) {
        const { code, message } = asSkeinError(error);
        failure = new SkeinError(code, `${source.name}: ${message}`);
      }
      if (hereBytes === sizeBytes) {
        if (isRight()) return true;
        failure = new SkeinError('corrupt', `${source.name} sent other bytes than ${digest}`);
        await startOver();
      } else if (hereBytes > before) continue;
      else if (hereBytes === before) return false;
      // It began again. What came before this source may have been wrong: from another one, or since a power cut.
      if (isAllItsOwn) return false;
      isAllItsOwn = true;
    }
  };
  const run = async (): Promise<void> => {
    await readAgain();
    // Registries answer with an error when they are asked for what follows the last byte.
    if (hereBytes > 0 && isRight()) {
      sizeBytes = hereBytes;
      phase = 'whole';
      return;
    }
    for (const source of sources) {
      asked = source;
      if (await takeFrom(source)) {
        phase = 'whole';
        return;
      }
    }
    phase = 'failed';
  };
  run()
    .catch((error: unknown) => {
      failure = asSkeinError(error);
      phase = 'failed';
    })
    .finally(tell);

  const read = async function* (offset: number): AsyncGenerator<Uint8Array> {
    const begun = attempt;
    for (let at = offset; ;) {
      // Whatever the sources have said since: what was read is wrong.
      if (attempt !== begun) {
        throw new SkeinError('corrupt', `other bytes than ${digest} had come`);
      }
      const isWhole = phase === 'whole';
      const readyBytes = isWhole ? sizeBytes! : Math.min(hereBytes, sizeBytes! - HELD_BYTES);
      if (phase === 'failed') throw failure;
      // Many small pieces would cost much more than they are earlier.
      const leastBytes = isWhole ? 1 : PIECE_BYTES;
      if (readyBytes - at >= leastBytes) {
        const piece = await file.read(at, Math.min(PIECE_BYTES, readyBytes - at));
        if (attempt !== begun) continue;
        at += piece.length;
        yield piece;
      } else if (isWhole) {
        return;
      } else {
        await change();
      }
    }
  };

  return {
    open: async (offset) => {
      while (sizeBytes === undefined && phase === 'arriving') await change();
      return phase === 'failed'
        ? failed(failure)
        : ok({ sizeBytes: sizeBytes!, bytes: read(offset) });
    },
    phase: () => phase,
    asksFetcher: () => phase === 'arriving' && sizeBytes === undefined && asked?.isFetcher === true,
  };
}
