// Adapter: the clock of the operating system. Node cannot reach CLOCK_BOOTTIME: suspend does not count.

import type { Clock } from './clock.ts';

// setTimeout fires at once when the delay is longer than this.
const TIMEOUT_LIMIT_MS = 2 ** 31 - 1;

// From here on, a millisecond more matters less than waking the process twice because the timeout came early.
const LONG_MS = 50;

export function createSystemClock(): Clock {
  return {
    monotonicMs: () => performance.now(),
    wallMs: () => Date.now(),
    setTimer: (delayMs, fire) => {
      if (delayMs <= 0) {
        // A timeout would take at least a millisecond.
        const immediate = setImmediate(fire);
        return { cancel: () => clearImmediate(immediate) };
      }
      const dueMs = performance.now() + delayMs;
      const arm = (leftMs: number): NodeJS.Timeout =>
        setTimeout(onTimeout, Math.min(Math.max(0, Math.ceil(leftMs)), TIMEOUT_LIMIT_MS));
      // A timeout may come up to a millisecond early; `fire` must not.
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
