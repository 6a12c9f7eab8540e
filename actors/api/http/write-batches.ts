// Starts the writes that arrive in one turn of the event loop together. They then pass each stage of the server one
// after the other, while that stage's code is in the processor's caches.

import type { Clock } from '../../../runtime/index.ts';

/** Returns a function whose promise resolves once the sockets of this turn have been read. */
export function createWriteBatches(clock: Clock): () => Promise<void> {
  let batch: Promise<void> | undefined;
  return () =>
    (batch ??= new Promise((start) => {
      clock.setTimer(0, () => {
        batch = undefined;
        start();
      });
    }));
}
