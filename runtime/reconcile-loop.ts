// A loop that runs one asynchronous step at a time: when it is woken, and after the delay that the last step returned.

import type { Clock, Timer } from './clock.ts';
import { asSkeinError } from './errors.ts';
import type { Logger } from './log.ts';

const RETRY_MS = 2_000;

export interface ReconcileLoop {
  /** Runs the step now, or again as soon as the current step has ended. */
  readonly wake: () => void;
  /** A step that has begun is not interrupted. */
  readonly stop: () => void;
}

/** The loop starts when it is first woken. A step that returns no delay is not repeated by itself. */
export function createReconcileLoop(
  { clock, log }: { readonly clock: Clock; readonly log: Logger },
  step: () => Promise<number | undefined>,
): ReconcileLoop {
  let timer: Timer | undefined;
  let isRunning = false;
  let isWoken = false;
  let isStopped = false;
  const run = async (): Promise<void> => {
    const delayMs = await step().catch((error: unknown) => {
      log.error('a reconciliation failed; retrying', { why: asSkeinError(error).message });
      return RETRY_MS;
    });
    isRunning = false;
    if (isWoken) wake();
    else if (delayMs !== undefined && !isStopped) timer = clock.setTimer(delayMs, wake);
  };
  const wake = (): void => {
    timer?.cancel();
    isWoken = isRunning;
    if (isRunning || isStopped) return;
    isRunning = true;
    // Watches call `wake` while the store applies an entry, which the step must not interrupt.
    void Promise.resolve().then(run);
  };
  return {
    wake,
    stop: () => {
      isStopped = true;
      timer?.cancel();
    },
  };
}
