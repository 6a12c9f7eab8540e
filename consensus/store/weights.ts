// Counts the memory that the keyspace uses, as it is written and compacted. It follows from the log alone.

import type { KeyValue, WatchEvent } from './store.ts';

/** The approximate memory that one version of a key takes besides its text: objects, index entries, string headers. */
const VERSION_BYTES = 256;

/** Counts one byte per character, as for Latin-1 text; other text takes twice as much memory. */
export const weightOf = ({ key, value }: Pick<KeyValue, 'key' | 'value'>): number =>
  key.length + value.length + VERSION_BYTES;

/** The keys of Kubernetes' Events, which have a limit of their own (`capacity.ts`). */
export const isEventKey = (key: string): boolean => key.startsWith('/registry/events/');

export interface Weights {
  /** The newest versions of existing keys. */
  readonly liveBytes: () => number;
  /** The part of `liveBytes` that belongs to Events. */
  readonly eventBytes: () => number;
  /** The versions that are kept only for history. */
  readonly historyBytes: () => number;
  /** The part of `historyBytes` that is freed when the oldest `changes` changes are removed. */
  readonly oldestBytes: (changes: number) => number;
  readonly held: (kv: KeyValue) => void;
  readonly wrote: (events: readonly WatchEvent[]) => void;
  /** Call this when the oldest `changes` changes were removed. */
  readonly forgot: (changes: number) => void;
}

export function createWeights(): Weights {
  let liveBytes = 0;
  let eventBytes = 0;
  let historyBytes = 0;
  // The bytes that each kept change has replaced, oldest first. A version belongs to the history because a change
  // replaced it.
  let replaced: number[] = [];
  const oldestBytes = (changes: number) => replaced.slice(0, changes).reduce((a, b) => a + b, 0);
  const grow = (key: string, bytes: number): void => {
    liveBytes += bytes;
    if (isEventKey(key)) eventBytes += bytes;
  };
  return {
    liveBytes: () => liveBytes,
    eventBytes: () => eventBytes,
    historyBytes: () => historyBytes,
    oldestBytes,
    held: (kv) => grow(kv.key, weightOf(kv)),
    wrote: (events) => {
      let bytes = 0;
      for (const { type, kv, previous } of events) {
        const before = previous === undefined ? 0 : weightOf(previous);
        grow(kv.key, (type === 'put' ? weightOf(kv) : 0) - before);
        bytes += VERSION_BYTES + before;
      }
      replaced.push(bytes);
      historyBytes += bytes;
    },
    forgot: (changes) => {
      historyBytes -= oldestBytes(changes);
      replaced = replaced.slice(changes);
    },
  };
}
