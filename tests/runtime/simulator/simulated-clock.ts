// The clock of one simulated peer: virtual time with a rate that drifts and a wall clock that jumps.

import type { Clock, Timer } from '../../../runtime/clock.ts';
import { assert } from '../../../runtime/errors.ts';

/** The wall clock's time when a simulation begins: 2026-01-01T00:00:00Z. */
const epochMs = Date.UTC(2026, 0, 1);

export interface SimulatedClock extends Clock {
  /** Sets the speed of the clock: 1.001 gains a millisecond each second. Must be above 0. */
  readonly setRate: (rate: number) => void;
  /** Sets how far the wall clock is from the true time, apart from the drift by the rate. */
  readonly setWallOffset: (offsetMs: number) => void;
}

export interface SimulatedClockOptions {
  readonly rate?: number | undefined;
  readonly wallOffsetMs?: number | undefined;
}

/** `schedule` calls back after a delay in true virtual time. */
export function createSimulatedClock(
  nowMs: () => number,
  schedule: (delayMs: number, fire: () => void) => Timer,
  options: SimulatedClockOptions = {},
): SimulatedClock {
  let rate = checkRate(options.rate ?? 1);
  let wallOffsetMs = options.wallOffsetMs ?? 0;
  const birthMs = nowMs();
  // The local time begins at 0, like that of a process, and gets a new anchor when the rate changes.
  let anchorTrueMs = birthMs;
  let anchorLocalMs = 0;

  const monotonicMs = (): number => anchorLocalMs + (nowMs() - anchorTrueMs) * rate;

  return {
    monotonicMs,
    wallMs: () => Math.floor(epochMs + birthMs + wallOffsetMs + monotonicMs()),
    setTimer: (delayMs, fire) => {
      const dueMs = monotonicMs() + Math.max(0, delayMs);
      let timer = schedule(Math.max(0, delayMs) / rate, onDue);
      // The rate may have fallen meanwhile, or rounding shortened the wait: a timer may be late but never early.
      function onDue(): void {
        const leftMs = dueMs - monotonicMs();
        if (leftMs > 0) timer = schedule(Math.max(leftMs / rate, leastStepMs(nowMs())), onDue);
        else fire();
      }
      return { cancel: () => timer.cancel() };
    },
    setRate: (next) => {
      anchorLocalMs = monotonicMs();
      anchorTrueMs = nowMs();
      rate = checkRate(next);
    },
    setWallOffset: (offsetMs) => {
      wallOffsetMs = offsetMs;
    },
  };
}

/**
 * A smaller step would be lost in rounding when it is added: time would stand still, and the timer would repeat for
 * ever.
 */
const leastStepMs = (nowMs: number): number => Math.max(1, nowMs) * 4 * Number.EPSILON;

function checkRate(rate: number): number {
  assert(rate > 0 && Number.isFinite(rate), `a clock rate of ${rate}`);
  return rate;
}
