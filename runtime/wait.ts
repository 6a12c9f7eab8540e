// Sleeps and timeouts on the Clock interface, for code outside actors. Actors set a timer instead.

import type { Clock } from './clock.ts';

/** Resolves no sooner than `delayMs` from now. */
export const wait = (clock: Clock, delayMs: number): Promise<void> =>
  new Promise((resume) => clock.setTimer(delayMs, resume));

/** The result of `work`, or undefined if that takes longer than `timeoutMs`. The work is not cancelled. */
export function withTimeout<T>(
  clock: Clock,
  timeoutMs: number,
  work: Promise<T>,
): Promise<T | undefined> {
  return new Promise((resolve, reject) => {
    const timer = clock.setTimer(timeoutMs, () => resolve(undefined));
    void work.then(resolve, reject).finally(timer.cancel);
  });
}
