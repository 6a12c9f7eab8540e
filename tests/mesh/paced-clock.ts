// A clock whose speed a test sets: slow while something is being done, and fast while only time has to pass.

import type { Clock, Timer } from '../../runtime/index.ts';

export interface PacedClock extends Clock {
  /** How many milliseconds pass in one of the clock below, from now on; for timers that run too. */
  readonly setPace: (pace: number) => void;
}

interface Running {
  readonly dueMs: number;
  readonly fire: () => void;
  timer: Timer;
}

export function createPacedClock(below: Clock, firstPace = 1): PacedClock {
  const running = new Set<Running>();
  let pace = firstPace;
  let [setAtMs, belowMs] = [0, below.monotonicMs()];
  const monotonicMs = (): number => setAtMs + (below.monotonicMs() - belowMs) * pace;
  const start = (dueMs: number, fire: () => void): Timer =>
    below.setTimer(Math.max(0, (dueMs - monotonicMs()) / pace), fire);
  return {
    monotonicMs,
    wallMs: below.wallMs,
    setTimer: (delayMs, run) => {
      const dueMs = monotonicMs() + delayMs;
      const fire = (): void => {
        running.delete(own);
        run();
      };
      const own: Running = { dueMs, fire, timer: start(dueMs, fire) };
      running.add(own);
      return {
        cancel: () => {
          running.delete(own);
          own.timer.cancel();
        },
      };
    },
    setPace: (next) => {
      [setAtMs, belowMs, pace] = [monotonicMs(), below.monotonicMs(), next];
      for (const own of running) {
        own.timer.cancel();
        own.timer = start(own.dueMs, own.fire);
      }
    },
  };
}
