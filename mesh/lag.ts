// Estimates how overloaded this peer is, from how late its timers fire. Pure.
//
// On a machine that is short of CPU time, gossip at full pace and short timeouts make more work: late replies become
// suspicions, and each suspicion is gossiped to all peers. So a lagging peer gossips less and uses longer timeouts.

/** Each multiple of this average timer delay counts as one step of lag. */
const STEP_MS = 15;
const STEPS_LIMIT = 8;
/**
 * The weight of the newest timer in the moving average. About ten timers fire a second, so the average adapts within
 * seconds.
 */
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
