// The typed view of this peer's replica; it follows the store synchronously.

import type { KeyValue, Store, WatchEvent } from '../../../consensus/index.ts';
import { PARSED_OBJECTS_LIMIT } from './object-cache.ts';
import { createObjectListeners } from './object-listeners.ts';
import type { ObjectChange, ObjectView } from '../objects.ts';
import { createParsedObjects } from './parsed-objects.ts';

/** A view, with the functions that its writer needs. */
export interface FollowingView extends ObjectView {
  /** Resolves once the view has reached this revision, or when it can no longer follow. */
  readonly reached: (revision: number) => Promise<void>;
  /** Stops following the store; the view keeps its last state. */
  readonly close: () => void;
}

/** All keys are watched, because the view's revision must advance with every store revision. */
const FIRST_KEY = '\u0000';
const LAST_KEY = '\uffff';

/*
 *             reset from the store's newest revision
 *   (new) ------------------------------------------> following --- stopped / close ---> closed
 *                          ^                              |
 *                          +---------- compacted ---------+   differences go to the listeners
 */
export function createObjectView(store: Store, parsedMost = PARSED_OBJECTS_LIMIT): FollowingView {
  const objects = createParsedObjects(parsedMost);
  const listeners = createObjectListeners();
  let waiting: { readonly revision: number; readonly resolve: () => void }[] = [];
  let revision = 0;
  let closed = false;
  let stopWatch: () => void = () => undefined;

  const absorb = (kv: KeyValue, exists: boolean): readonly ObjectChange[] => {
    if (listeners.isEmpty()) {
      objects.absorbQuietly(kv, exists);
      return [];
    }
    const change = objects.absorb(kv, exists);
    return change === undefined ? [] : [change];
  };

  const wakeWaiting = (): void => {
    const woken = waiting.filter((waiter) => closed || waiter.revision <= revision);
    waiting = waiting.filter((waiter) => !closed && waiter.revision > revision);
    for (const waiter of woken) waiter.resolve();
  };

  const announce = (changes: readonly ObjectChange[]): void => {
    listeners.announce(changes);
    wakeWaiting();
  };

  const follow = (at: number, events: readonly WatchEvent[]): void => {
    revision = at;
    announce(events.flatMap(({ type, kv }) => absorb(kv, type === 'put')));
  };

  /** Loads the store's newest state, and returns the differences. */
  const reset = (): readonly ObjectChange[] => {
    revision = store.view.revision();
    const { kvs } = store.view.range(FIRST_KEY, LAST_KEY);
    const present = new Set(kvs.map((kv) => kv.key));
    const gone = [...objects.keys()].filter((key) => !present.has(key));
    const changes = gone.flatMap((key) => absorb(objects.known(key)!, false));
    for (const kv of kvs) {
      const known = objects.known(kv.key);
      if (known?.modRevision === kv.modRevision) continue;
      // The object was deleted and recreated, so the deletion of the old object is reported as well.
      if (known !== undefined && known.createRevision !== kv.createRevision) {
        changes.push(...absorb(known, false));
      }
      changes.push(...absorb(kv, true));
    }
    return changes;
  };

  const start = (): void => {
    const changes = reset();
    stopWatch = store.watch(FIRST_KEY, LAST_KEY, revision, {
      events: follow,
      ended: (reason) => {
        if (closed) return;
        if (reason === 'compacted') start();
        else close();
      },
    });
    announce(changes);
  };

  const close = (): void => {
    closed = true;
    stopWatch();
    wakeWaiting();
  };

  start();

  return {
    ...objects.reads,
    revision: () => revision,
    watch: listeners.watch,
    reached: async (wanted) => {
      if (closed || revision >= wanted) return;
      await new Promise<void>((resolve) => waiting.push({ revision: wanted, resolve }));
    },
    close,
  };
}
