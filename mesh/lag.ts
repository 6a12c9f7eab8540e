// Estimates how overloaded this peer is, from how late its timers fire. Pure.
//
// On a machine that is short of processor time, gossip at full pace and short timeouts make more work: late answers
// become suspicions, and each suspicion is news for all. So a peer that lags talks less and waits longer.

/** Each such delay of the average timer counts as one step. */
const STEP_MS = 15;
const STEPS_LIMIT = 8;
/** The weight of the newest timer. A peer has some ten a second, so the average follows within seconds. */
const WEIGHT = 1 / 16;

export interface Lag {
  readonly note: (lateMs: number) => void;
  /** 0 for a peer that keeps up. */
  readonly steps: () => number;
}

export function createLag(): Lag {
  let averageMs = 0;
  return {
    note: (lateMs) => {
      averageMs += (Math.max(0, lateMs) - averageMs) * WEIGHT;
    },
    steps: () => Math.min(STEPS_LIMIT, Math.floor(averageMs / STEP_MS)),
  };
}
