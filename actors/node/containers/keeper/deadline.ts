// The deadline of a lease, on a clock that also counts while the machine is suspended.

import { uptime } from 'node:os';

/**
 * Milliseconds since the machine started, in steps of ten. Time during suspension counts, and all processes see the
 * same value.
 */
export const sinceBootMs = (): number => uptime() * 1_000;

export interface Deadline {
  /** Sets the deadline, on the `sinceBootMs` clock; undefined removes it. */
  readonly set: (atMs: number | undefined) => void;
  /** True after the deadline, until another one is set: nothing may be started meanwhile. */
  readonly hasPassed: () => boolean;
}

/** Timers do not count time during suspension, so the clock is read at least this often. */
const CHECK_INTERVAL_MS = 100;

/** `passed` is called once for each deadline that was neither removed nor changed in time. */
export function createDeadline(passed: () => void): Deadline {
  let timer: NodeJS.Timeout | undefined;
  let dueMs: number | undefined;
  const check = (atMs: number): void => {
    const leftMs = atMs - sinceBootMs();
    if (leftMs <= 0) return passed();
    timer = setTimeout(() => check(atMs), Math.min(leftMs, CHECK_INTERVAL_MS));
  };
  return {
    set: (atMs) => {
      clearTimeout(timer);
      dueMs = atMs;
      if (atMs !== undefined) check(atMs);
    },
    hasPassed: () => dueMs !== undefined && dueMs <= sinceBootMs(),
  };
}
