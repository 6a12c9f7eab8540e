// Adapter: the clock of the operating system. Node has no access to CLOCK_BOOTTIME, so time in suspend is not counted.

import type { Clock } from './clock.ts';

// setTimeout fires at once when the delay is longer than this.
const TIMEOUT_LIMIT_MS = 2 ** 31 - 1;

// For delays of at least this length, an extra millisecond matters less than waking the process twice after an early
// timeout.
const LONG_MS = 50;

export function createSystemClock(): Clock {
  return {
    monotonicMs: () => performance.now(),
    wallMs: () => Date.now(),
    setTimer: (delayMs, fire) => {
      if (delayMs <= 0) {
        // setTimeout would take at least a millisecond.
        const immediate = setImmediate(fire);
        return { cancel: () => clearImmediate(immediate) };
      }
      const dueMs = performance.now() + delayMs;
      const arm = (leftMs: number): NodeJS.Timeout =>
        setTimeout(onTimeout, Math.min(Math.max(0, Math.ceil(leftMs)), TIMEOUT_LIMIT_MS));
      // setTimeout may fire up to a millisecond early; `fire` must never be called early.
      const onTimeout = (): void => {
        const leftMs = dueMs - performance.now();
        if (leftMs > 0) handle = arm(leftMs);
        else fire();
      };
      let handle = arm(delayMs < LONG_MS ? delayMs : delayMs + 1);
      return { cancel: () => clearTimeout(handle) };
    },
  };
}
