// Limits how many dials run at once.
//
// Dialling many peers at once would starve each handshake until it times out, and then all would be dialled again. An
// unresponsive address or a hanging peer does not block the queue. If this process is short of CPU time, as when many
// peers start on one machine, it dials one peer at a time with pauses, so that peers without any link can connect.

import type { Clock } from '../../runtime/index.ts';

/** The most dials at once; a handshake costs each end some milliseconds of work. */
const DIALS_AT_ONCE = 4;

/** A dial without any response frees its slot after this time. */
const UNANSWERED_TURN_MS = 500;

/** A dial that got a response frees its slot after this further time. */
const ANSWERED_TURN_MS = 3_000;

/** Each dial sets a timer for this time, to measure whether the process gets enough of the processor. */
const TIMER_MS = 5;

/** If the measuring timer is later than this, the process is short of CPU time. */
const LATE_MS = 50;

/** A CPU-starved process pauses its dials for this multiple of the timer's delay, up to a limit. */
const REST = { times: 20, mostMs: 2_000 };

export interface DialQueue<K> {
  /**
   * Queues `dial` in FIFO order, and settles with its outcome. Each key is queued only once at a time. `dial` calls
   * `answered` as soon as the peer responds.
   */
  readonly stand: (key: K, dial: (answered: () => void) => Promise<void>) => Promise<void>;
  /** Starts the queued dial of this peer at once, because a message for the peer is waiting. */
  readonly hurry: (key: K) => void;
}

/** `mayRest` returns whether this peer has any link yet; a peer without links does not pause between dials. */
export function createDialQueue<K>(clock: Clock, mayRest: () => boolean): DialQueue<K> {
  // Bounded by the number of peers to link to, since each peer is dialled once at a time.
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
