// Tracks this machine's blob downloads, one per digest, and briefly caches finished ones.

import { createSingleFlight, type Clock, type Result, type Timer } from '../../../runtime/index.ts';
import type { OpenBlob } from '../../objects/images/engine-content.ts';
import { startDownload, type BlobDownload, type BlobSource } from './blob-download.ts';
import type { BlobFile, BlobFiles } from './blob-files.ts';

/**
 * How long a finished download is cached. Machines that start the same pods request the blob within this time. After
 * that their engines have the blob, and the file is deleted.
 */
const CACHE_TTL_MS = 60_000;
const CLEANUP_INTERVAL_MS = 15_000;

interface Held {
  readonly file: BlobFile;
  readonly arrival: BlobDownload;
  readers: number;
  usedMs: number;
}

export interface BlobDownloads {
  /** Joins the existing download, or starts one from these sources. */
  readonly follow: (
    digest: string,
    sources: readonly BlobSource[],
    offset: number,
  ) => Promise<Result<OpenBlob>>;
  readonly find: (digest: string) => BlobDownload | undefined;
  readonly close: () => void;
}

export function createBlobDownloads(files: BlobFiles, clock: Clock): BlobDownloads {
  const held = new Map<string, Held>();
  const beginning = createSingleFlight<Held>();
  let timer: Timer | undefined;
  /** Files left by a previous run of this peer that have not been requested since. */
  const left = new Set<string>();
  const startedMs = clock.monotonicMs();
  const begin = async (digest: string, sources: readonly BlobSource[]): Promise<Held> => {
    left.delete(digest);
    const known = held.get(digest);
    if (known !== undefined && known.arrival.phase() !== 'failed') return known;
    // The new download resumes from the bytes already received.
    await known?.file.close();
    const file = await files.open(digest);
    const arrival = startDownload(digest, file, sources);
    const made = { file, arrival, readers: 0, usedMs: clock.monotonicMs() };
    held.set(digest, made);
    timer ??= clock.setTimer(CLEANUP_INTERVAL_MS, tidy);
    return made;
  };
  const tidy = (): void => {
    const nowMs = clock.monotonicMs();
    for (const [digest, { file, arrival, readers, usedMs }] of held) {
      if (readers > 0 || arrival.phase() === 'arriving' || nowMs - usedMs < CACHE_TTL_MS) continue;
      held.delete(digest);
      void file.remove().catch(() => undefined);
    }
    if (nowMs - startedMs >= CACHE_TTL_MS) {
      for (const digest of left) {
        void files.open(digest).then(
          (file) => file.remove(),
          () => undefined,
        );
      }
      left.clear();
    }
    const isTidy = held.size === 0 && left.size === 0;
    timer = isTidy ? undefined : clock.setTimer(CLEANUP_INTERVAL_MS, tidy);
  };
  const counted = async function* (one: Held, bytes: OpenBlob['bytes']) {
    one.readers += 1;
    try {
      yield* bytes;
    } finally {
      one.readers -= 1;
      one.usedMs = clock.monotonicMs();
    }
  };
  const isReady = files.left().then((digests) => {
    for (const digest of digests) left.add(digest);
    if (left.size > 0) timer ??= clock.setTimer(CLEANUP_INTERVAL_MS, tidy);
  });

  return {
    follow: async (digest, sources, offset) => {
      await isReady;
      const one = await beginning(digest, () => begin(digest, sources));
      one.usedMs = clock.monotonicMs();
      const opened = await one.arrival.open(offset);
      if (!opened.ok) return opened;
      return { ok: true, value: { ...opened.value, bytes: counted(one, opened.value.bytes) } };
    },
    find: (digest) => held.get(digest)?.arrival,
    close: () => {
      timer?.cancel();
      for (const { file } of held.values()) void file.close();
    },
  };
}
