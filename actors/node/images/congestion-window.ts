// How much of a transfer may be on its way at once, so that it fills a line but no queue: others would wait in that. Pure.
//
//   answers come as fast as ever --> a little more        answers come late --> half

/** What a transfer may add to the way of everybody else. */
const DELAY_MS = 40;
const PIECES_LIMIT = 64;
/** A way can become longer, so its shortest time is forgotten. */
const FORGET_MS = 30_000;

export interface YieldingWindow {
  readonly pieces: () => number;
  /** A piece was taken so long after it was sent. */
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
        // What was sent before is late as well, and says nothing new.
        pieces = Math.max(1, pieces / 2);
        halvedAtMs = nowMs;
      }
    },
  };
}
