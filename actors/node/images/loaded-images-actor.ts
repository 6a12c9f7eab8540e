// The actor that replicates loaded images to two peers: fetches the blobs that this peer should store, and deletes
// unused ones.
//
//   reconcile each minute, or when images are added or removed --> fetch blobs one by one --> reconcile again

import { unreachable } from '../../../runtime/index.ts';
import type { Actor, Context, Result, SkeinError } from '../../../runtime/index.ts';
import type { LoadedImage } from '../../objects/images/loaded-images.ts';
import { fetchImage, type FetchBlob } from './blob-fetcher.ts';
import { holdsLoadedImage } from './blob-sources.ts';
import type { LoadedBlobs } from './loaded-blobs.ts';

const RECONCILE_INTERVAL_MS = 60_000;
/** A machine that is down remains a holder for this long, to allow for restarts. */
const HOLDER_TIMEOUT_MS = 10 * 60_000;

export interface LoadedImagesOptions {
  readonly self: string;
  readonly loadedBlobs: LoadedBlobs;
  readonly loaded: () => readonly LoadedImage[];
  /** All peers with a container engine that have not left the zone, and whether each is alive. */
  readonly peers: () => readonly { readonly peer: string; readonly isAlive: boolean }[];
  readonly fetchBlob: FetchBlob;
  /** Calls back when images are added or removed. Returns a function that stops watching. */
  readonly watch: (changed: () => void) => () => void;
}

type LoadedImagesMessage =
  | { readonly type: 'reconcile' }
  | { readonly type: 'reconciled'; readonly outcome: Result<void> };

interface LoadedImagesState extends LoadedImagesOptions {
  /** Since when each peer has been down. */
  readonly goneMs: Map<string, number>;
  isBusy: boolean;
  /** Whether images have changed during the current pass. */
  isStale: boolean;
  /** The last logged reason why an image was missing. */
  lastReported: string | undefined;
  readonly stop: () => void;
}

export const loadedImagesActor: Actor<LoadedImagesMessage, LoadedImagesState, LoadedImagesOptions> =
  {
    start: (options, ctx) => {
      ctx.self.tell({ type: 'reconcile' });
      const stop = options.watch(() => ctx.self.tell({ type: 'reconcile' }));
      return {
        ...options,
        goneMs: new Map(),
        isBusy: false,
        isStale: false,
        lastReported: undefined,
        stop,
      };
    },
    receive: (state, message, ctx) => {
      switch (message.type) {
        case 'reconcile':
          reconcile(state, ctx);
          return state;
        case 'reconciled':
          state.isBusy = false;
          logOnce(state, message.outcome, ctx);
          if (state.isStale) reconcile(state, ctx);
          return state;
        default:
          return unreachable(message);
      }
    },
    stopped: ({ stop }) => stop(),
  };

/** In a zone restored from a backup, an image may be missing until a user loads it again. */
function logOnce(
  state: LoadedImagesState,
  outcome: Result<void>,
  { log }: Context<LoadedImagesMessage>,
): void {
  const why = outcome.ok ? undefined : outcome.error.message;
  if (why !== undefined && why !== state.lastReported)
    log.warn('failed to replicate a loaded image to this peer; retrying', { why });
  state.lastReported = why;
}

function reconcile(state: LoadedImagesState, ctx: Context<LoadedImagesMessage>): void {
  ctx.after('reconcile', RECONCILE_INTERVAL_MS, { type: 'reconcile' });
  state.isStale = state.isBusy;
  if (state.isBusy) return;
  const { loadedBlobs, self, goneMs } = state;
  const nowMs = ctx.clock.monotonicMs();
  const present = state.peers().flatMap(({ peer, isAlive }) => {
    if (isAlive) goneMs.delete(peer);
    else if (!goneMs.has(peer)) goneMs.set(peer, nowMs);
    return isAlive || nowMs - goneMs.get(peer)! < HOLDER_TIMEOUT_MS ? [peer] : [];
  });
  const all = state.loaded();
  const own = all.filter(({ digest }) => holdsLoadedImage(digest, self, present));
  state.isBusy = true;
  ctx.run(
    async () => {
      await loadedBlobs.removeOthers(
        new Set(all.flatMap(({ blobs }) => blobs.map(({ digest }) => digest))),
      );
      await completeAll(state, own);
    },
    (outcome) => ({ type: 'reconciled', outcome }),
  );
}

/** An image that no peer has any more does not block the others. Throws the first error. */
async function completeAll(state: LoadedImagesState, own: readonly LoadedImage[]): Promise<void> {
  const missing: SkeinError[] = [];
  for (const image of own) {
    const fetched = await fetchImage(state.fetchBlob, image);
    if (!fetched.ok) missing.push(fetched.error);
  }
  if (missing[0] !== undefined) throw missing[0];
}
