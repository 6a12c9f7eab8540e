// Downloads one blob, trying one source after another, and streams it to all readers as it arrives.
//
//   source --> file, hash --> readers
//      \-- fails midway: resumes at that offset, from the next source if necessary
//
// The last chunk is withheld until the hash is verified, so no reader mistakes corrupt bytes for the whole blob.

import { createHash } from 'node:crypto';
import { asSkeinError, failed, ok, SkeinError, type Result } from '../../../runtime/index.ts';
import type { OpenBlob } from '../../objects/images/engine-content.ts';
import type { BlobFile } from './blob-files.ts';

const CHUNK_BYTES = 256 * 1024;
const HELD_BYTES = 64 * 1024;

export interface BlobSource {
  /** The source's name in messages. */
  readonly name: string;
  /** Whether the source is a peer that may itself have to fetch the blob from the registry. */
  readonly isFetcher: boolean;
  readonly open: (offset: number) => Promise<Result<OpenBlob>>;
}

export interface BlobDownload {
  /** Waits until the size is known. Reading ends with `corrupt` if what was read turns out to be wrong. */
  readonly open: (offset: number) => Promise<Result<OpenBlob>>;
  readonly phase: () => 'arriving' | 'whole' | 'failed';
  /** Whether the download is waiting for another peer, which may in turn be waiting for this one. */
  readonly asksFetcher: () => boolean;
}

export function startDownload(
  digest: string,
  file: BlobFile,
  sources: readonly BlobSource[],
): BlobDownload {
  let hash = createHash('sha256');
  let hereBytes = 0;
  let sizeBytes: number | undefined;
  let phase: ReturnType<BlobDownload['phase']> = 'arriving';
  let failure = new SkeinError('not-found', `no source has ${digest}`);
  /** Incremented when the received bytes turn out to be corrupt. Readers must then discard what they have read. */
  let attempt = 0;
  let asked: BlobSource | undefined;
  let waiting: (() => void)[] = [];
  const notify = (): void => {
    const waiters = waiting;
    waiting = [];
    for (const go of waiters) go();
  };
  const change = (): Promise<void> => new Promise((resolve) => waiting.push(resolve));

  const readAgain = async (): Promise<void> => {
    while (hereBytes < file.firstBytes) {
      const most = Math.min(CHUNK_BYTES, file.firstBytes - hereBytes);
      const chunk = await file.read(hereBytes, most);
      if (chunk.length === 0) return;
      hash.update(chunk);
      hereBytes += chunk.length;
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
    notify();
    for await (const bytes of blob.bytes) {
      if (hereBytes + bytes.length > blob.sizeBytes) {
        throw new SkeinError('corrupt', 'the source sent more bytes than it announced');
      }
      await file.write(bytes, hereBytes);
      hash.update(bytes);
      hereBytes += bytes.length;
      notify();
    }
  };
  /** Returns whether the blob is now complete. Continues as long as the source makes progress. */
  const takeFrom = async (source: BlobSource): Promise<boolean> => {
    let isAllItsOwn = hereBytes === 0;
    for (;;) {
      const before = hereBytes;
      const opened = await source.open(hereBytes);
      if (!opened.ok) {
        const { code, message, details } = opened.error;
        failure = new SkeinError(code, `${source.name}: ${message}`, details);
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
        failure = new SkeinError(
          'corrupt',
          `${source.name} sent data that does not match ${digest}`,
        );
        await startOver();
      } else if (hereBytes > before) continue;
      else if (hereBytes === before) return false;
      // The download restarted after a hash mismatch. The corrupt bytes may predate this source: from another source,
      // or from before a power failure.
      if (isAllItsOwn) return false;
      isAllItsOwn = true;
    }
  };
  const run = async (): Promise<void> => {
    await readAgain();
    // Registries return an error for a range that starts after the last byte.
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
    .finally(notify);

  const read = async function* (offset: number): AsyncGenerator<Uint8Array> {
    const begun = attempt;
    for (let at = offset; ;) {
      // The bytes already read are corrupt, whatever the sources have returned since.
      if (attempt !== begun) {
        throw new SkeinError('corrupt', `the data already read does not match ${digest}`);
      }
      const isWhole = phase === 'whole';
      const readyBytes = isWhole ? sizeBytes! : Math.min(hereBytes, sizeBytes! - HELD_BYTES);
      if (phase === 'failed') throw failure;
      // Many small reads would cost much more than their lower latency is worth.
      const leastBytes = isWhole ? 1 : CHUNK_BYTES;
      if (readyBytes - at >= leastBytes) {
        const chunk = await file.read(at, Math.min(CHUNK_BYTES, readyBytes - at));
        if (attempt !== begun) continue;
        at += chunk.length;
        yield chunk;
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
