// A delay-based congestion window for blob transfers: fills the link without building a queue that would delay other
// traffic. Pure.
//
//   acknowledgements arrive as fast as ever --> grow a little        acknowledgements are late --> halve

/** The queueing delay that a transfer may add to other traffic. */
const TARGET_DELAY_MS = 40;
const CHUNKS_LIMIT = 64;
/** A path can get slower, so its minimum round trip expires. */
const MIN_RTT_TTL_MS = 30_000;

export interface CongestionWindow {
  readonly pieces: () => number;
  /** Records that a chunk was acknowledged `tookMs` after it was sent. */
  readonly taken: (tookMs: number, nowMs: number) => void;
}

export function createCongestionWindow(): CongestionWindow {
  let chunks = 2;
  let shortestMs = Infinity;
  let shortestAtMs = 0;
  let halvedAtMs = -Infinity;
  return {
    pieces: () => Math.floor(chunks),
    taken: (tookMs, nowMs) => {
      if (tookMs <= shortestMs || nowMs - shortestAtMs > MIN_RTT_TTL_MS) {
        shortestMs = tookMs;
        shortestAtMs = nowMs;
      }
      if (tookMs - shortestMs <= TARGET_DELAY_MS) {
        chunks = Math.min(CHUNKS_LIMIT, chunks + 1);
      } else if (nowMs - halvedAtMs > tookMs) {
        // Chunks already in flight will be late too, and carry no new signal.
        chunks = Math.max(1, chunks / 2);
        halvedAtMs = nowMs;
      }
    },
  };
}
