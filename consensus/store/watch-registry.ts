// Finds the watches that a changed key concerns: a Map for single keys, an interval index for ranges.

import type { Change } from './keyspace.ts';
import { createIntervalIndex } from './interval-index.ts';
import type { Revision, Watcher, WatchEvent } from './store.ts';

export interface Watch {
  /** Watches are called in the order of their ids. */
  readonly id: number;
  readonly from: string;
  readonly end: string;
  readonly after: Revision;
  readonly watcher: Watcher;
  /** Everything up to this revision has been reported. */
  sentRevision: Revision;
  /**
   * The value of `sentRevision` at the last progress report. A watch that has had events since then needs no new
   * report.
   */
  sentBefore: Revision;
}

/** Watches of the same range share one entry in the index. */
interface Group {
  readonly from: string;
  readonly end: string;
  readonly watches: Set<Watch>;
}

export interface WatchRegistry {
  readonly add: (watch: Watch) => void;
  /** Removes a watch, and returns whether it was registered. */
  readonly remove: (watch: Watch) => boolean;
  readonly has: (watch: Watch) => boolean;
  readonly size: () => number;
  /** The present watches, in the order in which they started. */
  readonly all: () => readonly Watch[];
  /** The watches to call for a change, each with its events, in the order in which they started. */
  readonly audienceOf: (change: Change) => readonly (readonly [Watch, readonly WatchEvent[]])[];
}

export function createWatchRegistry(): WatchRegistry {
  const watches = new Set<Watch>();
  const keys = new Map<string, Group>();
  const ranges = new Map<string, Group>();
  const intervals = createIntervalIndex<Group>();

  return {
    add: (watch) => {
      watches.add(watch);
      const groups = isOneKey(watch) ? keys : ranges;
      let group = groups.get(nameOf(watch));
      if (group === undefined) {
        group = { from: watch.from, end: watch.end, watches: new Set() };
        groups.set(nameOf(watch), group);
        if (groups === ranges) intervals.add(group);
      }
      group.watches.add(watch);
    },
    remove: (watch) => {
      if (!watches.delete(watch)) return false;
      const groups = isOneKey(watch) ? keys : ranges;
      const group = groups.get(nameOf(watch));
      group?.watches.delete(watch);
      if (group?.watches.size === 0) {
        groups.delete(nameOf(watch));
        intervals.remove(group);
      }
      return true;
    },
    has: (watch) => watches.has(watch),
    size: () => watches.size,
    all: () => [...watches],
    audienceOf: (change) => {
      if (watches.size === 0) return [];
      const eventsByWatch = new Map<Watch, WatchEvent[]>();
      for (const event of change.events) {
        const collect = (group: Group) => {
          for (const watch of group.watches) {
            const events = eventsByWatch.get(watch);
            if (events !== undefined) events.push(event);
            else if (change.revision > watch.after) eventsByWatch.set(watch, [event]);
          }
        };
        const group = keys.get(event.kv.key);
        if (group !== undefined) collect(group);
        intervals.holding(event.kv.key, collect);
      }
      return [...eventsByWatch].sort(([a], [b]) => a.id - b.id);
    },
  };
}

function isOneKey({ from, end }: Watch): boolean {
  return end === `${from}\0`;
}

/** A unique key for a watch's range. It includes the length of `from`, so that no two ranges share a key. */
function nameOf(watch: Watch): string {
  return isOneKey(watch) ? watch.from : `${watch.from.length}:${watch.from}${watch.end}`;
}
