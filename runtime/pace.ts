// Divides long work into short slices, so that the event loop can do other work in between.

import type { Clock } from './clock.ts';

/** The longest time without a pause. */
const SLICE_MS = 4;

export interface Pace {
  /** Returns undefined until a pause is due; then a promise that resolves after the pause. */
  readonly rest: () => Promise<void> | undefined;
}

export function createPace(clock: Clock): Pace {
  let startMs = clock.monotonicMs();
  return {
    rest: () => {
      if (clock.monotonicMs() - startMs < SLICE_MS) return undefined;
      return new Promise((resolve) => {
        clock.setTimer(0, () => {
          startMs = clock.monotonicMs();
          resolve();
        });
      });
    },
  };
}
