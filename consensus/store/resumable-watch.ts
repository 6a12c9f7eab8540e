// A watch that survives compaction: when events were missed, it starts again and reports that some were skipped.

import { prefixEnd, type Store, type WatchEvent } from './store.ts';

export type WatchedStore = Pick<Store, 'watch' | 'view'>;

export interface LastingWatcher {
  readonly events: (events: readonly WatchEvent[]) => void;
  /** Some events were missed, so the present state must be read again. */
  readonly skipped: () => void;
}

/** Watches from now on until the store closes. Returns a function that stops it. */
export function watchAlways(
  store: WatchedStore,
  from: string,
  end: string,
  watcher: LastingWatcher,
): () => void {
  let stop = (): void => undefined;
  let isStopped = false;
  const begin = (): void => {
    stop = store.watch(from, end, store.view.revision(), {
      events: (_revision, events) => watcher.events(events),
      ended: (reason) => {
        if (reason !== 'compacted' || isStopped) return;
        begin();
        watcher.skipped();
      },
    });
  };
  begin();
  return () => {
    isStopped = true;
    stop();
  };
}

/** Calls `changed` whenever the key may have changed. Returns a function that stops the watch. */
export const watchKey = (store: WatchedStore, key: string, changed: () => void): (() => void) =>
  watchAlways(store, key, `${key}\0`, { events: () => changed(), skipped: () => changed() });

/** As `watchKey`, for all keys with the prefix. */
export const watchPrefix = (
  store: WatchedStore,
  prefix: string,
  changed: () => void,
): (() => void) =>
  watchAlways(store, prefix, prefixEnd(prefix), {
    events: () => changed(),
    skipped: () => changed(),
  });
