// Tracks when leases expire at the leader. Pure: the time of a monotonic clock is given as data.
//
//   lead / granted --> running --deadline--> ending --ended--> gone
//                        ^  |                  |
//                        '--' renewed          '-- renewals are refused

import type { Lease } from './store.ts';

/** The most leases that `expired` returns at once, whose end is then proposed in one turn. */
export const EXPIRED_AT_ONCE_LIMIT = 256;

interface Held {
  readonly lease: Lease;
  deadlineAtMs: number;
  /** Whether the lease's end was proposed. The lease can then no longer be renewed, even if the proposal fails. */
  isEnding: boolean;
}

export interface Lessor {
  /**
   * This replica now leads. Every lease runs its full term again plus an election timeout, because nobody else knows
   * which renewals the old leader confirmed.
   */
  readonly lead: (leases: Iterable<Lease>, nowMs: number) => void;
  /** Call this when another replica becomes the leader; this replica then expires no leases. */
  readonly resign: () => void;
  readonly granted: (lease: Lease, nowMs: number) => void;
  readonly ended: (id: number) => void;
  /**
   * Call this after a quorum confirmed that this replica still leads, in a round that began after the request arrived.
   * Undefined when the lease has ended or is ending.
   */
  readonly renewed: (id: number, nowMs: number) => Lease | undefined;
  /** Leases past their deadline, oldest first; they are returned at every call until `ended`. */
  readonly expired: (nowMs: number) => readonly number[];
  /** The time until a lease expires; undefined for an unknown lease. */
  readonly remainingMs: (id: number, nowMs: number) => number | undefined;
}

export function createLessor(electionTimeoutMs: number): Lessor {
  const held = new Map<number, Held>();
  const hold = (lease: Lease, deadlineAtMs: number) =>
    void held.set(lease.id, { lease, deadlineAtMs, isEnding: false });
  return {
    lead: (leases, nowMs) => {
      held.clear();
      for (const lease of leases) hold(lease, nowMs + lease.ttlMs + electionTimeoutMs);
    },
    resign: () => held.clear(),
    granted: (lease, nowMs) => hold(lease, nowMs + lease.ttlMs),
    ended: (id) => void held.delete(id),
    renewed: (id, nowMs) => {
      const renewing = held.get(id);
      if (renewing === undefined || renewing.isEnding) return undefined;
      renewing.deadlineAtMs = Math.max(renewing.deadlineAtMs, nowMs + renewing.lease.ttlMs);
      return renewing.lease;
    },
    expired: (nowMs) => {
      const due = [...held.values()].filter(({ deadlineAtMs }) => deadlineAtMs <= nowMs);
      due.sort((a, b) => a.deadlineAtMs - b.deadlineAtMs || a.lease.id - b.lease.id);
      const named = due.slice(0, EXPIRED_AT_ONCE_LIMIT);
      for (const each of named) each.isEnding = true;
      return named.map(({ lease }) => lease.id);
    },
    remainingMs: (id, nowMs) => {
      const known = held.get(id);
      return known === undefined ? undefined : Math.max(0, known.deadlineAtMs - nowMs);
    },
  };
}
