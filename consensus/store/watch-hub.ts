// Serves the watches on this replica: first the kept history, then each revision as it is applied.
//
//   watch --revision retained--> catching up (at once) --> live (events, or progress when idle) --stop--> gone
//     |                                        '--restored past it--> ended: compacted
//     '--too old--> ended: compacted           '--replica closes----> ended: stopped

import { SkeinError } from '../../runtime/index.ts';
import type { Change } from './keyspace.ts';
import type { Revision, Watcher, WatchEvent } from './store.ts';
import { createWatchRegistry, type Watch } from './watch-registry.ts';

/** The most watches on one replica; one more is refused with `overloaded`. */
export const WATCHES_LIMIT = 100_000;

/** Watchers that a snapshot leaves further behind read the state again, which they can do in steps. */
const RESUMED_EVENTS_LIMIT = 2_000;

/** The part of the keyspace that the hub reads. */
export interface WatchSource {
  readonly compacted: () => Revision;
  readonly changesAfter: (revision: Revision) => readonly Change[];
}

export interface WatchHub {
  /**
   * Reports earlier changes before it returns. Watchers must not throw. Returns a function that stops the watch, after
   * which nothing more is reported. Throws `overloaded` above `WATCHES_LIMIT`.
   */
  readonly watch: (from: string, end: string, after: Revision, watcher: Watcher) => () => void;
  readonly publish: (change: Change) => void;
  /** Sends the current revision to watches that have had no events since the last call. Call it at a bounded rate. */
  readonly notifyProgress: (revision: Revision) => void;
  /** The keyspace was replaced; the watches know everything up to `seen`. */
  readonly resume: (seen: Revision) => void;
  readonly close: () => void;
}

export function createWatchHub(source: WatchSource): WatchHub {
  const registry = createWatchRegistry();
  let nextId = 1;

  const notify = (watch: Watch, revision: Revision, events: readonly WatchEvent[]) => {
    watch.sentRevision = revision;
    watch.watcher.events(revision, events);
  };

  const end = (watch: Watch, reason: 'compacted' | 'stopped') => {
    if (registry.remove(watch)) watch.watcher.ended(reason);
  };

  const catchUp = (watch: Watch, after: Revision) => {
    for (const { revision, events } of source.changesAfter(after)) {
      if (!registry.has(watch)) return;
      const seen = events.filter(({ kv }) => kv.key >= watch.from && kv.key < watch.end);
      if (seen.length > 0) notify(watch, revision, seen);
    }
  };

  return {
    watch: (from, rangeEnd, after, watcher) => {
      if (registry.size() >= WATCHES_LIMIT) {
        throw new SkeinError('overloaded', `more than ${WATCHES_LIMIT} watches: try another peer`, {
          limit: WATCHES_LIMIT,
        });
      }
      if (after < source.compacted()) {
        watcher.ended('compacted');
        return () => {};
      }
      const notified = { sentRevision: after, sentBefore: after };
      const watch: Watch = { id: nextId++, from, end: rangeEnd, after, watcher, ...notified };
      registry.add(watch);
      catchUp(watch, after);
      return () => void registry.remove(watch);
    },
    publish: (change) => {
      // The list is complete before the first watcher is called: a watch that starts meanwhile has caught up by
      // itself.
      for (const [watch, events] of registry.audienceOf(change)) {
        if (registry.has(watch)) notify(watch, change.revision, events);
      }
    },
    notifyProgress: (revision) => {
      for (const watch of registry.all()) {
        const isQuiet = watch.sentRevision === watch.sentBefore;
        if (isQuiet && watch.sentRevision < revision && registry.has(watch)) {
          watch.sentRevision = revision;
          watch.watcher.progress?.(revision);
        }
        watch.sentBefore = watch.sentRevision;
      }
    },
    resume: (seen) => {
      const missed = source.changesAfter(Math.max(seen, source.compacted()));
      const isFar =
        missed.reduce((sum, { events }) => sum + events.length, 0) > RESUMED_EVENTS_LIMIT;
      for (const watch of registry.all()) {
        const after = Math.max(seen, watch.after);
        if (isFar || after < source.compacted()) end(watch, 'compacted');
        else catchUp(watch, after);
      }
    },
    close: () => {
      for (const watch of registry.all()) end(watch, 'stopped');
    },
  };
}
