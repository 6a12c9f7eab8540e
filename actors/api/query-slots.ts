// Limits how many expensive queries run at once. A free slot goes to the waiting user who holds the fewest.

import { failed, ok, SkeinError } from '../../runtime/index.ts';
import type { Clock, Result, Timer } from '../../runtime/index.ts';

const WAIT_TIMEOUT_MS = 30_000;
/** How many requests of one user may wait. */
const WAITING_LIMIT = 100;

export interface SlotOptions {
  /** The name of the queries in error messages, such as `log searches`. */
  readonly what: string;
  readonly slots: number;
  readonly slotsPerUser: number;
  readonly clock: Pick<Clock, 'setTimer'>;
}

/** Resolves with the function that releases the slot. Errors: overloaded. */
export type TakeSlot = (user: string) => Promise<Result<() => void>>;

interface Waiter {
  readonly user: string;
  readonly timer: Timer;
  readonly start: (slot: Result<() => void>) => void;
}

export function createQuerySlots({ what, slots, slotsPerUser, clock }: SlotOptions): TakeSlot {
  const running = new Set<Waiter>();
  const waiting = new Set<Waiter>();
  const countOf = (all: ReadonlySet<Waiter>, user: string): number =>
    [...all].filter((one) => one.user === user).length;
  const refusal = (): Result<never> =>
    failed(
      new SkeinError(
        'overloaded',
        `too many ${what} at once, the limit is ${slots} for each peer and ${slotsPerUser} for each user: try again`,
      ),
    );
  const startNext = (): void => {
    if (running.size >= slots) return;
    let next: Waiter | undefined = undefined;
    let fewest: number = slotsPerUser;
    for (const waiter of waiting) {
      const held = countOf(running, waiter.user);
      if (held < fewest) {
        next = waiter;
        fewest = held;
      }
    }
    if (next === undefined) return;
    const chosen = next;
    chosen.timer.cancel();
    waiting.delete(chosen);
    running.add(chosen);
    chosen.start(
      ok(() => {
        if (running.delete(chosen)) startNext();
      }),
    );
  };
  return async (user) => {
    if (countOf(waiting, user) >= WAITING_LIMIT) return refusal();
    return new Promise((start) => {
      const timer = clock.setTimer(WAIT_TIMEOUT_MS, () => {
        waiting.delete(waiter);
        start(refusal());
      });
      const waiter: Waiter = { user, timer, start };
      waiting.add(waiter);
      startNext();
    });
  };
}
