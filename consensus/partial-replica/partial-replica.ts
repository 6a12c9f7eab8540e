// A light peer's partial replica in memory: keys without history, which are read and watched like those of a replica.
//
// Invariants:
// - Readers see the state at the end of an update, never a part of one: `apply` is synchronous and takes all its rows.
// - A watcher either gets every change after its revision, at strictly growing revisions, or ends with `compacted` and
//   must list again.
//
// The caller ensures that positions belong to one epoch and never go back. Nothing here checks that.

import sorted from 'sorted-btree';
import { compactedError, firstRevision } from '../store/keyspace.ts';
import type { KeyValue, Revision, Store, StoreView, Watcher, WatchEvent } from '../store/store.ts';
import { weightOf } from '../store/weights.ts';
import type {
  PartialReplicaEntry,
  UpdatePart,
  PartialReplicaPosition,
  UpdateRow,
} from './partial-replica-update.ts';

export interface PartialReplica extends Pick<Store, 'view' | 'watch'> {
  /** Undefined until the first update. */
  readonly position: () => PartialReplicaPosition | undefined;
  /** Takes all rows of an update, and the end of its last part. */
  readonly apply: (rows: readonly UpdateRow[], end: NonNullable<UpdatePart['end']>) => void;
  /** The entries at the time of the call, in key order. */
  readonly entries: () => Iterable<PartialReplicaEntry>;
  readonly bytes: () => number;
  /** Ends every watch. */
  readonly close: () => void;
}

interface Watch {
  readonly from: string;
  readonly end: string;
  readonly watcher: Watcher;
}

type Tree = InstanceType<typeof sorted.default<string, PartialReplicaEntry>>;

const byCodeUnits = (a: string, b: string): number => (a < b ? -1 : a > b ? 1 : 0);

export function createPartialReplica(): PartialReplica {
  const tree: Tree = new sorted.default(undefined, byCodeUnits);
  const watches = new Set<Watch>();
  let position: PartialReplicaPosition | undefined;
  let bytes = 0;
  const revision = (): Revision => position?.revision ?? firstRevision;

  const endWatches = (reason: 'compacted' | 'stopped'): void => {
    // Clear the set first: a watcher may list and watch again from its callback, and that new watch must survive.
    const ended = [...watches];
    watches.clear();
    for (const { watcher } of ended) watcher.ended(reason);
  };

  const publish = (events: readonly WatchEvent[]): void => {
    // Callbacks may start and stop watches. A watch that starts now has already read this revision, so it must not get
    // these events. A watch that was stopped must get no further call.
    for (const watch of Array.from(watches)) {
      if (!watches.has(watch)) continue;
      const seen = events.filter(({ kv }) => kv.key >= watch.from && kv.key < watch.end);
      if (seen.length > 0) watch.watcher.events(revision(), seen);
      else watch.watcher.progress?.(revision());
    }
  };

  return {
    view: viewOf(tree, revision),
    watch: (from, end, after, watcher) => {
      const watch = { from, end, watcher };
      // There is no history to replay. Accepting the watch would silently skip the changes since `after`.
      if (after < revision()) watcher.ended('compacted');
      else watches.add(watch);
      return () => void watches.delete(watch);
    },
    position: () => position,
    apply: (rows, end) => {
      // A key that changed while a long update was sent has several rows, of which the last one counts.
      const newest = new Map(rows.map((row) => [row[0], row]));
      // A complete update has no rows for deleted keys, because the full peer does not know what this peer holds. In
      // any other update, a missing key is merely unchanged.
      for (const key of end.isComplete ? tree.keys() : [])
        if (!newest.has(key)) newest.set(key, [key]);
      const hasAdvanced = end.position.revision > revision();
      position = end.position;
      const events = [...newest.values()].flatMap((row) => write(tree, row, revision()));
      for (const { type, kv, previous } of events) {
        bytes += (type === 'put' ? weightOf(kv) : 0) - (previous ? weightOf(previous) : 0);
      }
      // Watchers read a whole new partial replica at their own pace, as they do after a snapshot. Changes without a new
      // revision cannot be published either, since a watcher has already been told that this revision is complete.
      if (events.length > 0 && (end.isComplete || !hasAdvanced)) endWatches('compacted');
      else if (hasAdvanced) publish(events);
    },
    // The file is written from these entries over many turns. Without the clone, which is copy-on-write, the file would
    // mix several revisions under one position.
    entries: () => tree.clone().values(),
    bytes: () => bytes,
    close: () => endWatches('stopped'),
  };
}

function write(tree: Tree, row: UpdateRow, revision: Revision): readonly WatchEvent[] {
  const [key] = row;
  const previous = tree.get(key)?.kv;
  const gone = { key, value: '', createRevision: 0, modRevision: revision, version: 0, lease: 0 };
  if (row.length === 1) {
    tree.delete(key);
    // The full peer does not track which common keys this peer holds, so it may delete a key that never arrived.
    return previous === undefined ? [] : [{ type: 'delete', kv: gone, previous }];
  }
  const [, isCommon, value, createRevision, stored, version, lease] = row;
  // An update spans many revisions, so the key may have been deleted and created again. Watchers must then see both
  // events, or they would take a new object for a change of the old one.
  const isSameKey = previous?.createRevision === createRevision;
  // `<=`, because `previous.modRevision` is higher than the stored one after an excerpt has changed (see below).
  const isUnwritten = isSameKey && stored <= previous.modRevision;
  // A resumed stream sends keys again that have not changed. They cause no event, but `isCommon` must be current,
  // because it decides which keys the next hello lists.
  if (isUnwritten && value === previous.value) {
    tree.set(key, { kv: previous, isCommon });
    return [];
  }
  // An excerpt of a value may change without a write to its key. Readers notice changes by the revision.
  const modRevision = isUnwritten ? revision : stored;
  const kv: KeyValue = { key, value, createRevision, modRevision, version, lease };
  tree.set(key, { kv, isCommon });
  if (isSameKey) return [{ type: 'put', kv, previous }];
  const created = { type: 'put', kv } as const;
  return previous === undefined ? [created] : [{ type: 'delete', kv: gone, previous }, created];
}

function viewOf(tree: Tree, revision: () => Revision): StoreView {
  const range: StoreView['range'] = (from, end, { revision: at, limit = 0 } = {}) => {
    // Only the present revision exists. Serving it for another would give a paged list pages of different revisions.
    if (at !== undefined && at !== revision()) throw compactedError(at, revision());
    const kvs: KeyValue[] = [];
    for (const [key, { kv }] of tree.entries(from)) {
      if (key >= end) break;
      if (limit > 0 && kvs.length === limit) return { kvs, more: true, revision: revision() };
      kvs.push(kv);
    }
    return { kvs, more: false, revision: revision() };
  };
  return {
    revision,
    get: (key) => tree.get(key)?.kv,
    range,
    count: (from, end, at = revision()) => range(from, end, { revision: at }).kvs.length,
  };
}
