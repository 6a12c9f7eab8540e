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
      const isChanged = shape(status) !== shape(current);
      current = status;
      if (isChanged) for (const changed of listeners) changed(status);
    },
  };
}

const shape = ({ role, term, leader, voters, learners, fullDisks }: StoreStatus): string =>
  JSON.stringify([role, term, leader, voters, learners, fullDisks]);
