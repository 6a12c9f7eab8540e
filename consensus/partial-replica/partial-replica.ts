// A light peer's partial replica in memory: keys without history, which are read and watched like those of a replica.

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
    const ended = [...watches];
    watches.clear();
    for (const { watcher } of ended) watcher.ended(reason);
  };

  const publish = (events: readonly WatchEvent[]): void => {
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
      if (after < revision()) watcher.ended('compacted');
      else watches.add(watch);
      return () => void watches.delete(watch);
    },
    position: () => position,
    apply: (rows, end) => {
      // A key that changed while a long update was sent has several rows, of which the last one counts.
      const newest = new Map(rows.map((row) => [row[0], row]));
      for (const key of end.isComplete ? tree.keys() : [])
        if (!newest.has(key)) newest.set(key, [key]);
      const hasAdvanced = end.position.revision > revision();
      position = end.position;
      const events = [...newest.values()].flatMap((row) => write(tree, row, revision()));
      for (const { type, kv, previous } of events) {
        bytes += (type === 'put' ? weightOf(kv) : 0) - (previous ? weightOf(previous) : 0);
      }
      // Watchers read a whole new partial replica at their own pace, as they do after a snapshot.
      if (events.length > 0 && (end.isComplete || !hasAdvanced)) endWatches('compacted');
      else if (hasAdvanced) publish(events);
    },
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
    return previous === undefined ? [] : [{ type: 'delete', kv: gone, previous }];
  }
  const [, isCommon, value, createRevision, stored, version, lease] = row;
  const isSameKey = previous?.createRevision === createRevision;
  const isUnwritten = isSameKey && stored <= previous.modRevision;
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
  const range: StoreView['range'] = (from, end, { revision: at, limit = 0, reverse } = {}) => {
    if (at !== undefined && at !== revision()) throw compactedError(at, revision());
    const kvs: KeyValue[] = [];
    const entries = reverse ? tree.entriesReversed(end, undefined, true) : tree.entries(from);
    for (const [key, { kv }] of entries) {
      if (key < from || key >= end) break;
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
