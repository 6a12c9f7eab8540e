// What a leader remembers between two checks of the voters; it is reset in each new term.

import type { ReplicaId } from '../raft/types.ts';

export interface VoterWatch {
  /** Records which replicas are alive and caught up now, and resets the steady time of all other replicas. */
  readonly observe: (term: number, steady: readonly ReplicaId[], nowMs: number) => void;
  /** How long a replica has been continuously alive and caught up; 0 if it is not. */
  readonly steadyForMs: (id: ReplicaId, nowMs: number) => number;
  /** Whether leadership may be offered to a better voter now. After returning true, returns false for a while. */
  readonly mayYield: (nowMs: number) => boolean;
}

/**
 * If a voter did not take the offered leadership, it is asked again after this time, because writes wait during each
 * attempt.
 */
const YIELD_RETRY_MS = 5_000;

export function createVoterWatch(): VoterWatch {
  const since = new Map<ReplicaId, number>();
  let checkedInTerm = 0;
  let yieldDueMs = Number.NEGATIVE_INFINITY;
  return {
    observe: (term, steady, nowMs) => {
      if (term !== checkedInTerm) {
        since.clear();
        yieldDueMs = nowMs;
      }
      checkedInTerm = term;
      const now = new Set(steady);
      for (const id of since.keys()) if (!now.has(id)) since.delete(id);
      for (const id of now) if (!since.has(id)) since.set(id, nowMs);
    },
    steadyForMs: (id, nowMs) => nowMs - (since.get(id) ?? nowMs),
    mayYield: (nowMs) => {
      if (nowMs < yieldDueMs) return false;
      yieldDueMs = nowMs + YIELD_RETRY_MS;
      return true;
    },
  };
}
