// Limits how many dials run at once.
//
// A peer that learns of many others and dials them all starves each handshake until its deadline passes, and then dials
// them all again. An address where nobody answers does not hold up the rest, nor does a peer that hangs. Where this
// process itself is starved, as when many start on one machine, it dials one at a time with rests between, so that
// peers without any link yet get theirs.

import type { Clock } from '../../runtime/index.ts';

/** The most dials at once; a handshake costs each end some milliseconds of work. */
const DIALS_AT_ONCE = 4;

/** A dial without any answer stops counting after this time. */
const UNANSWERED_TURN_MS = 500;

/** A dial that was answered stops counting after this further time. */
const ANSWERED_TURN_MS = 3_000;

/** Each dial sets a timer for this time, to measure whether the process gets enough of the processor. */
const TIMER_MS = 5;

/** If the timer is later than this, the process is starved. */
const LATE_MS = 50;

/** A starved process pauses its dials for this multiple of the delay, up to a limit. */
const REST = { times: 20, mostMs: 2_000 };

export interface DialQueue<K> {
  /**
   * Calls `dial` when it is its turn, first come, first served, and resolves or rejects like it. A key waits only once
   * at a time. `dial` calls `answered` as soon as the peer responds.
   */
  readonly stand: (key: K, dial: (answered: () => void) => Promise<void>) => Promise<void>;
  /** Dials this peer next and at once, because there is a message for it. */
  readonly hurry: (key: K) => void;
}

/** `mayRest` says whether this peer has any link yet; without one it does not pause. */
export function createDialQueue<K>(clock: Clock, mayRest: () => boolean): DialQueue<K> {
  // Bounded by the number of wanted peers, since each is dialled once at a time.
  const waiting = new Map<K, () => void>();
  let inFlight = 0;
  let atOnce = DIALS_AT_ONCE;
  let isMeasuring = false;
  let isResting = false;

  const begin = (key: K): void => {
    const turn = waiting.get(key)!;
    waiting.delete(key);
    inFlight += 1;
    turn();
    measure();
  };

  const beginNext = (): void => {
    for (const key of waiting.keys()) {
      if (isResting || inFlight >= atOnce) return;
      begin(key);
    }
  };

  const measure = (): void => {
    if (isMeasuring) return;
    isMeasuring = true;
    const dueMs = clock.monotonicMs() + TIMER_MS;
    clock.setTimer(TIMER_MS, () => {
      isMeasuring = false;
      const lateMs = clock.monotonicMs() - dueMs;
      const isStarved = lateMs > LATE_MS && mayRest();
      atOnce = isStarved ? 1 : DIALS_AT_ONCE;
      if (isStarved) rest(Math.min(lateMs * REST.times, REST.mostMs));
      beginNext();
    });
  };

  const rest = (restMs: number): void => {
    if (isResting) return;
    isResting = true;
    clock.setTimer(restMs, () => {
      isResting = false;
      beginNext();
    });
  };

  const leave = (): void => {
    inFlight -= 1;
    beginNext();
  };

  return {
    stand: async (key, dial) => {
      await new Promise<void>((turn) => {
        waiting.set(key, turn);
        beginNext();
      });
      let isOver = false;
      const end = (): void => {
        timer.cancel();
        if (!isOver) leave();
        isOver = true;
      };
      let timer = clock.setTimer(UNANSWERED_TURN_MS, end);
      try {
        await dial(() => {
          timer.cancel();
          if (!isOver) timer = clock.setTimer(ANSWERED_TURN_MS, end);
        });
      } finally {
        end();
      }
    },
    hurry: (key) => {
      if (waiting.has(key)) begin(key);
    },
  };
}
