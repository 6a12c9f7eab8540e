// A clock that stops while the machine stalls this process, so that a stall causes no timeouts in tests.

import { createSystemClock, type Clock } from '../runtime/index.ts';

/** The clock is sampled at least this often ... */
const LOOK_MS = 10;
/** ... so at most this much time, plus the CPU time used, counts between two samples. */
const STEP_MS = 50;

/** For both ends of a connection in the process of their test. Its wall clock is the machine's. */
export function createOwnTime(): Clock {
  const system = createSystemClock();
  let ownMs = 0;
  let seenMs = system.monotonicMs();
  let computed = process.cpuUsage();
  let looking: NodeJS.Timeout | undefined;

  const computedMs = (): number => {
    const { user, system: kernel } = process.cpuUsage(computed);
    computed = process.cpuUsage();
    return (user + kernel) / 1_000;
  };
  const inspect = (): number => {
    looking ??= setInterval(lookAgain, LOOK_MS).unref();
    const nowMs = system.monotonicMs();
    const passedMs = nowMs - seenMs;
    seenMs = nowMs;
    if (passedMs > STEP_MS) ownMs += Math.min(passedMs, STEP_MS + computedMs());
    else ownMs += passedMs;
    return ownMs;
  };
  const lookAgain = (): void => {
    inspect();
    computedMs();
  };

  return {
    monotonicMs: inspect,
    wallMs: system.wallMs,
    setTimer: (delayMs, fire) => {
      const dueMs = inspect() + delayMs;
      const onTimer = (): void => {
        const leftMs = dueMs - inspect();
        if (leftMs > 0) timer = system.setTimer(leftMs, onTimer);
        else fire();
      };
      let timer = system.setTimer(delayMs, onTimer);
      return { cancel: () => timer.cancel() };
    },
  };
}
