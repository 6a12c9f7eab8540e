// The typed view of this peer's replica; it follows the store synchronously.

import type { KeyValue, Store, WatchEvent } from '../../../consensus/index.ts';
import type { Clock } from '../../../runtime/index.ts';
import { PARSED_OBJECTS_LIMIT } from './object-cache.ts';
import { createObjectListeners } from './object-listeners.ts';
import type { ObjectChange, ObjectView } from '../objects.ts';
import { createParsedObjects } from './parsed-objects.ts';
import type { ParsedObjects } from './parsed-objects.ts';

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
/** How many keys `loadObjectView` indexes in one turn. */
const LOADED_PER_STEP = 200;

/*
 *             reset from the store's newest revision
 *   (new) ------------------------------------------> following --- stopped / close ---> closed
 *                          ^                              |
 *                          +---------- compacted ---------+   differences go to the listeners
 */
function followStore(store: Store, objects: ParsedObjects, loadedAt?: number): FollowingView {
  const listeners = createObjectListeners();
  let waiting: { readonly revision: number; readonly resolve: () => void }[] = [];
  let revision = loadedAt ?? 0;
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

  const start = (changes: readonly ObjectChange[]): void => {
    let hasEnded = false;
    const stop = store.watch(FIRST_KEY, LAST_KEY, revision, {
      events: follow,
      // A light peer gets no events for the revisions that change nothing in its slice.
      progress: (at) => follow(at, []),
      ended: (reason) => {
        hasEnded = true;
        if (closed) return;
        if (reason === 'compacted') start(reset());
        else close();
      },
    });
    // A watch from a compacted revision ends at once, and has been replaced by now.
    if (!hasEnded) stopWatch = stop;
    announce(changes);
  };

  const close = (): void => {
    closed = true;
    stopWatch();
    wakeWaiting();
  };

  start(loadedAt === undefined ? reset() : []);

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

/** Indexes the whole store at once. */
export const createObjectView = (store: Store, parsedMost = PARSED_OBJECTS_LIMIT): FollowingView =>
  followStore(store, createParsedObjects(parsedMost));

/** Indexes the store in steps, so that the peer keeps responding while it loads a large zone. */
export async function loadObjectView(
  store: Store,
  clock: Clock,
  parsedMost = PARSED_OBJECTS_LIMIT,
): Promise<FollowingView> {
  const objects = createParsedObjects(parsedMost);
  const beganAt = store.view.revision();
  for (let from = FIRST_KEY; ;) {
    const { kvs, more } = store.view.range(from, LAST_KEY, { limit: LOADED_PER_STEP });
    for (const kv of kvs) objects.absorbQuietly(kv, true);
    if (!more) break;
    from = `${kvs.at(-1)!.key}\0`;
    await new Promise<void>((resolve) => clock.setTimer(0, resolve));
  }
  // The steps saw different revisions. Replaying the changes since the first step makes the view consistent.
  return followStore(store, objects, beganAt);
}
