// Sleeps and timeouts on the Clock interface, for code outside actors. Actors set a timer instead.

import type { Clock } from './clock.ts';

/** Resolves no sooner than `delayMs` from now. */
export const wait = (clock: Clock, delayMs: number): Promise<void> =>
  new Promise((resume) => clock.setTimer(delayMs, resume));
