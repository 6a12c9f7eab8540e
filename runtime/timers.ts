// The keyed timers of one actor: a replaced or cancelled timer never arrives, even when its message is already queued.
//
//           after                fires                  its turn comes
//   (none) -------> counting ------------> in mailbox ------------------> (none), message handled
//                      |  after (same key), cancel, stop, restart  |
//                      +------------> (none), never arrives <------+

import type { Clock, Timer } from './clock.ts';
import { SkeinError } from './errors.ts';
import { Parcel } from './mailbox.ts';

/** The most timers of one actor at once. */
const TIMERS_LIMIT = 10_000;

export interface TimerTable {
  /** Throws `overloaded` when `TIMERS_LIMIT` other keys are in use. */
  readonly set: (key: string, delayMs: number, message: unknown) => void;
  readonly cancel: (key: string) => void;
  readonly clear: () => void;
}

export function createTimers(clock: Clock, deposit: (parcel: Parcel) => void): TimerTable {
  // A key stays until its message is handled, since the queued message is valid only while its entry exists.
  const timers = new Map<string, { timer: Timer | undefined }>();

  const cancel = (key: string): void => {
    timers.get(key)?.timer?.cancel();
    timers.delete(key);
  };

  return {
    set: (key, delayMs, message) => {
      cancel(key);
      if (timers.size >= TIMERS_LIMIT) {
        throw new SkeinError(
          'overloaded',
          `cannot set timer "${key}": an actor has at most ${TIMERS_LIMIT} timers; cancel some or share keys`,
          { key, maxTimers: TIMERS_LIMIT },
        );
      }
      const entry: { timer: Timer | undefined } = { timer: undefined };
      timers.set(key, entry);
      const parcel = new Parcel(
        () => timers.get(key) === entry,
        () => {
          timers.delete(key);
          return message;
        },
      );
      entry.timer = clock.setTimer(delayMs, () => deposit(parcel));
    },
    cancel,
    clear: () => {
      for (const { timer } of timers.values()) timer?.cancel();
      timers.clear();
    },
  };
}
