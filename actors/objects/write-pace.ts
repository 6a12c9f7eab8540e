// Spaces out the routine writes of one source, so that those of a busy time share transactions.
//
// Every transaction costs each peer the same work, whatever it contains.

const INTERVAL_MS = 250;
/** So many writes need no pause, which is enough for the start of a single pod. */
const BURST = 3;

/** The earliest time for the next write, after one at `nowMs`. `dueMs` is the last result, or -Infinity. */
export const nextWriteMs = (dueMs: number, nowMs: number): number =>
  Math.max(Math.min(dueMs, nowMs), nowMs - (BURST - 1) * INTERVAL_MS) + INTERVAL_MS;

/** Records a write of one of many sources, and returns its pause. `paces` forgets the sources that have rested. */
export function pauseAfterWrite(paces: Map<string, number>, source: string, nowMs: number): number {
  const dueMs = nextWriteMs(paces.get(source) ?? -Infinity, nowMs);
  paces.delete(source);
  for (const [other, otherMs] of paces) {
    if (otherMs > nowMs - (BURST - 1) * INTERVAL_MS) break;
    paces.delete(other);
  }
  paces.set(source, dueMs);
  return dueMs - nowMs;
}
