// The store's leases: replicated state without a clock, so the end of a lease is a command.

import type { WatchEvent, Lease } from './store.ts';

/** The most leases at one time; further grants are refused with `overloaded`. */
export const LEASES_LIMIT = 100_000;

export interface LeaseTable {
  readonly get: (id: number) => Lease | undefined;
  /** All leases, in the order in which they were granted. */
  readonly all: () => readonly Lease[];
  readonly count: () => number;
  readonly grant: (lease: Lease) => void;
  /** The keys that are deleted when the lease ends, in no particular order. */
  readonly keysOf: (id: number) => readonly string[];
  /** Removes the lease, and returns its keys in order. */
  readonly end: (id: number) => readonly string[];
  /** Assigns keys to leases as they are written and deleted. */
  readonly follow: (events: readonly WatchEvent[]) => void;
}

export function createLeaseTable(): LeaseTable {
  const leases = new Map<number, { readonly lease: Lease; readonly keys: Set<string> }>();
  return {
    get: (id) => leases.get(id)?.lease,
    all: () => [...leases.values()].map(({ lease }) => lease),
    count: () => leases.size,
    grant: (lease) => void leases.set(lease.id, { lease, keys: new Set() }),
    keysOf: (id) => [...(leases.get(id)?.keys ?? [])],
    end: (id) => {
      const keys = [...(leases.get(id)?.keys ?? [])].sort();
      leases.delete(id);
      return keys;
    },
    follow: (events) => {
      for (const { kv, previous } of events) {
        const before = previous?.lease ?? 0;
        if (before === kv.lease) continue;
        if (before !== 0) leases.get(before)?.keys.delete(kv.key);
        if (kv.lease !== 0) leases.get(kv.lease)?.keys.add(kv.key);
      }
    },
  };
}
