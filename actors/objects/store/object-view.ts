// The typed view of this peer's replica. It follows the store synchronously, except while it catches up in steps.

import type { KeyValue, Store, WatchEvent } from '../../../consensus/index.ts';
import type { Clock } from '../../../runtime/index.ts';
import { LIGHT_OBJECTS_LIMIT, PARSED_OBJECTS_LIMIT } from './object-cache.ts';
import { createObjectListeners } from './object-listeners.ts';
import type { ObjectChange, ObjectView } from '../objects.ts';
import { createParsedObjects } from './parsed-objects.ts';

/** A view, with the functions that its writer needs. */
export interface FollowingView extends ObjectView {
  /** Resolves once the view has caught up and reached this revision, or when it can no longer follow. */
  readonly reached: (revision: number) => Promise<void>;
  /** While this holds, the view mixes objects of its revision with newer ones. See `gatedByView`. */
  readonly isCatchingUp: () => boolean;
  /** Stops following the store; the view keeps its last state. */
  readonly close: () => void;
}

/** All keys are watched, because the view's revision must advance with every store revision. */
const FIRST_KEY = '\u0000';
const LAST_KEY = '\uffff';
const PAGE_KEYS = 50;
/** The work of one turn, in characters to parse. Indexing an object and comparing a key count as the other two. */
const STEP_WORK = 1_000_000;
const OBJECT_WORK = 1_000;
const KEY_WORK = 100;
/** A replay takes one turn. If it would have more revisions than this, all keys are compared again, a few times at most. */
const REPLAYED_REVISIONS = 20;
const PASSES_LIMIT = 5;

/*
 *   (new) --> catching up --> following --- stopped / close ---> closed
 *                  ^              |
 *                  +--compacted --+     the differences go to the listeners
 *
 * With a clock, the view catches up in steps, so that the peer keeps responding while it loads a large zone.
 */
export function createObjectView(
  store: Store,
  parsedMost = PARSED_OBJECTS_LIMIT,
  clock?: Clock,
): FollowingView {
  const otherLimit = store.status().role === 'light' ? LIGHT_OBJECTS_LIMIT : Infinity;
  const objects = createParsedObjects(parsedMost, Math.min(parsedMost, otherLimit));
  const listeners = createObjectListeners();
  let waiting: { readonly revision: number; readonly resolve: () => void }[] = [];
  let revision = 0;
  let isCatchingUp = false;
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
    // The steps of catching up may have seen a later version than the one that is replayed.
    const fresh = events.filter(({ kv }) => (objects.known(kv.key)?.modRevision ?? 0) <= at);
    announce(fresh.flatMap(({ type, kv }) => absorb(kv, type === 'put')));
  };

  /** Compares each key with the store, and adds the differences to `changes`. Yields the work that it has done. */
  function* compare(changes: ObjectChange[]): Generator<number> {
    for (const key of objects.keys()) {
      const isGone = store.view.get(key) === undefined;
      if (isGone) changes.push(...absorb(objects.known(key)!, false));
      yield isGone ? OBJECT_WORK : KEY_WORK;
    }
    for (let from = FIRST_KEY; ;) {
      const { kvs, more } = store.view.range(from, LAST_KEY, { limit: PAGE_KEYS });
      let work = KEY_WORK * kvs.length;
      for (const kv of kvs) {
        const known = objects.known(kv.key);
        if (known?.modRevision === kv.modRevision) continue;
        // The object was deleted and recreated, so the deletion of the old object is reported as well.
        if (known !== undefined && known.createRevision !== kv.createRevision)
          changes.push(...absorb(known, false));
        changes.push(...absorb(kv, true));
        work += OBJECT_WORK + kv.value.length;
      }
      if (!more) return;
      from = `${kvs.at(-1)!.key}\0`;
      yield work;
    }
  }

  /** The steps see different revisions. Replaying the changes since the first step makes the view consistent. */
  const catchUp = (stepClock: Clock | undefined, pass = 1): void => {
    const beganAt = store.view.revision();
    const changes: ObjectChange[] = [];
    const comparison = compare(changes);
    const step = (): void => {
      if (closed) return;
      for (let work = 0, next = comparison.next(); next.done !== true; next = comparison.next()) {
        work += next.value;
        if (stepClock === undefined || work < STEP_WORK) continue;
        stepClock.setTimer(0, step);
        return listeners.announce(changes.splice(0));
      }
      if (store.view.revision() - beganAt > REPLAYED_REVISIONS && pass < PASSES_LIMIT) {
        listeners.announce(changes);
        return catchUp(stepClock, pass + 1);
      }
      revision = beganAt;
      isCatchingUp = false;
      listeners.announce(changes);
      if (!closed) watch();
      wakeWaiting();
    };
    isCatchingUp = true;
    step();
  };

  const watch = (): void => {
    let isOpening = true;
    let hasEnded = false;
    const stop = store.watch(FIRST_KEY, LAST_KEY, revision, {
      events: follow,
      // A light peer gets no events for the revisions that change nothing in its slice.
      progress: (at) => follow(at, []),
      ended: (reason) => {
        hasEnded = true;
        if (closed) return;
        // If the changes during the steps cannot be replayed, they are few, and more steps might never end.
        if (reason === 'compacted') catchUp(isOpening ? undefined : clock);
        else close();
      },
    });
    isOpening = false;
    if (!hasEnded) stopWatch = stop;
  };

  const close = (): void => {
    closed = true;
    stopWatch();
    wakeWaiting();
  };

  catchUp(clock);

  return {
    ...objects.reads,
    revision: () => revision,
    isCatchingUp: () => isCatchingUp,
    watch: listeners.watch,
    reached: async (wanted) => {
      if (closed || (!isCatchingUp && revision >= wanted)) return;
      await new Promise<void>((resolve) => waiting.push({ revision: wanted, resolve }));
    },
    close,
  };
}
