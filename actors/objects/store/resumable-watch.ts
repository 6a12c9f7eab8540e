// A watch that survives compaction: when events were missed, it starts again and reports that some were skipped.

import type { Store, WatchEvent } from '../../../consensus/index.ts';

export interface LastingWatcher {
  readonly events: (events: readonly WatchEvent[]) => void;
  /** Some events were missed, so the present state must be read again. */
  readonly skipped: () => void;
}

/** Watches from now on until the store closes. Returns a function that stops it. */
export function watchAlways(
  store: Pick<Store, 'watch' | 'view'>,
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
