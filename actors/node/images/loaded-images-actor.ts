// The loop that replicates loaded images to two peers: fetches the blobs that this peer should store, and deletes
// unused ones.
//
//   reconcile each minute, or when images or members change --> fetch blobs one by one --> reconcile again

import { asSkeinError, type LoopDefinition, type SkeinError } from '../../../runtime/index.ts';
import type { LoadedImage } from '../../objects/images/loaded-images.ts';
import { fetchImage, type FetchBlob } from './blob-fetcher.ts';
import { holdsLoadedImage } from './blob-sources.ts';
import type { LoadedBlobs } from './loaded-blobs.ts';

const RECONCILE_INTERVAL_MS = 60_000;
/** A machine that is down remains a holder for this long, to allow for restarts. */
const HOLDER_TIMEOUT_MS = 10 * 60_000;
/** A peer that has just started may not have the records of all images yet. */
const FIRST_REMOVAL_DELAY_MS = 60 * 60_000;

export interface LoadedImagesOptions {
  readonly self: string;
  readonly loadedBlobs: LoadedBlobs;
  readonly loaded: () => readonly LoadedImage[];
  /** All peers with a container engine that have not left the zone, and whether each is alive. */
  readonly peers: () => readonly { readonly peer: string; readonly isAlive: boolean }[];
  readonly fetchBlob: FetchBlob;
  /** Calls back when images are added or removed, or the members change. Returns a function that stops watching. */
  readonly watch: (changed: () => void) => () => void;
}

export function loadedImagesLoop(options: LoadedImagesOptions): LoopDefinition {
  const { loadedBlobs, self, fetchBlob } = options;
  /** Since when each peer has been down. */
  const goneMs = new Map<string, number>();
  let startedAtMs: number | undefined;
  let lastReported: string | undefined;

  const presentPeers = (nowMs: number): readonly string[] => {
    const peers = options.peers();
    for (const { peer, isAlive } of peers) {
      if (isAlive) goneMs.delete(peer);
      else if (!goneMs.has(peer)) goneMs.set(peer, nowMs);
    }
    return peers
      .map(({ peer }) => peer)
      .filter((peer) => nowMs - (goneMs.get(peer) ?? nowMs) < HOLDER_TIMEOUT_MS);
  };

  /** Resolves with the first error. An image that no peer has any more does not block the others. */
  const replicate = async (nowMs: number): Promise<SkeinError | undefined> => {
    const present = presentPeers(nowMs);
    const all = options.loaded();
    startedAtMs ??= nowMs;
    if (nowMs - startedAtMs >= FIRST_REMOVAL_DELAY_MS)
      await loadedBlobs.removeOthers(
        new Set(all.flatMap(({ blobs }) => blobs.map(({ digest }) => digest))),
      );
    let first: SkeinError | undefined;
    for (const image of all.filter(({ digest }) => holdsLoadedImage(digest, self, present))) {
      const fetched = await fetchImage(fetchBlob, image);
      if (!fetched.ok) first ??= fetched.error;
    }
    return first;
  };

  return {
    watch: ({ wake }) => [options.watch(wake)],
    step: async ({ clock, log }) => {
      const why = (await replicate(clock.monotonicMs()).catch(asSkeinError))?.message;
      // In a zone restored from a backup, an image may be missing until a user loads it again.
      if (why !== undefined && why !== lastReported)
        log.warn('failed to replicate a loaded image to this peer; retrying', { why });
      lastReported = why;
      return RECONCILE_INTERVAL_MS;
    },
  };
}
