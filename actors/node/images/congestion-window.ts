// A delay-based congestion window for blob transfers: fills the link without building a queue that would delay other
// traffic. Pure.
//
//   acknowledgements arrive as fast as ever --> grow a little        acknowledgements are late --> halve

/** The queueing delay that a transfer may add to other traffic. */
const DELAY_MS = 40;
const PIECES_LIMIT = 64;
/** A path can get slower, so its minimum round trip expires. */
const FORGET_MS = 30_000;

export interface YieldingWindow {
  readonly pieces: () => number;
  /** Records that a chunk was acknowledged `tookMs` after it was sent. */
  readonly taken: (tookMs: number, nowMs: number) => void;
}

export function createYieldingWindow(): YieldingWindow {
  let pieces = 2;
  let shortestMs = Infinity;
  let shortestAtMs = 0;
  let halvedAtMs = -Infinity;
  return {
    pieces: () => Math.floor(pieces),
    taken: (tookMs, nowMs) => {
      if (tookMs <= shortestMs || nowMs - shortestAtMs > FORGET_MS) {
        shortestMs = tookMs;
        shortestAtMs = nowMs;
      }
      if (tookMs - shortestMs <= DELAY_MS) {
        pieces = Math.min(PIECES_LIMIT, pieces + 1);
      } else if (nowMs - halvedAtMs > tookMs) {
        // Chunks already in flight will be late too, and carry no new signal.
        pieces = Math.max(1, pieces / 2);
        halvedAtMs = nowMs;
      }
    },
  };
}
