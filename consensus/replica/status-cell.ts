// The replica's latest status, to read or to wait for a change.

import type { StoreStatus } from '../store/store.ts';

export interface StatusCell {
  readonly current: () => StoreStatus;
  readonly onChange: (changed: (status: StoreStatus) => void) => () => void;
  /** Calls listeners only when leader, role, term, members or full disks changed. */
  readonly post: (status: StoreStatus) => void;
}

export function createStatusCell(): StatusCell {
  const listeners = new Set<(status: StoreStatus) => void>();
  let current: StoreStatus = {
    role: 'learner',
    term: 0,
    appliedIndex: 0,
    revision: 0,
    voters: [],
    learners: [],
    witnesses: [],
    staleMs: Number.POSITIVE_INFINITY,
  };
  return {
    current: () => current,
    onChange: (changed) => {
      listeners.add(changed);
      return () => listeners.delete(changed);
    },
    post: (status) => {
      const isChanged = !isSameShape(status, current);
      current = status;
      if (isChanged) for (const changed of listeners) changed(status);
    },
  };
}

const isSameShape = (a: StoreStatus, b: StoreStatus): boolean =>
  a.role === b.role &&
  a.term === b.term &&
  a.leader === b.leader &&
  isSameList(a.voters, b.voters) &&
  isSameList(a.learners, b.learners) &&
  isSameList(a.fullDisks ?? [], b.fullDisks ?? []);

const isSameList = (a: readonly string[], b: readonly string[]): boolean =>
  a === b || (a.length === b.length && a.every((peer, i) => peer === b[i]));
