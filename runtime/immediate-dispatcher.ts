// Adapter: the real dispatcher. Turns run in macrotasks of bounded length, so that IO gets its share.

import type { Dispatcher } from './dispatcher.ts';
import { createFifo } from './fifo.ts';

/** After running turns for this long, the dispatcher yields so that the event loop can poll for IO. */
const BUDGET_MS = 2;

/** The clock is read once per this many turns: reading it costs as much as a small turn. */
const TURNS_PER_CLOCK_READ = 16;

/** The most messages that one actor handles before the next gets its turn. */
const messagesPerTurn = 32;

/** Runs turns in the order in which they were asked for. */
export function createImmediateDispatcher(): Dispatcher {
  // An actor requests one turn at a time, so the queue is never longer than the number of actors.
  const turns = createFifo<() => void>();
  let isArmed = false;
  let turnsUntilClockRead = 0;

  const arm = (): void => {
    isArmed = true;
    setImmediate(run);
  };

  const run = (): void => {
    const endMs = performance.now() + BUDGET_MS;
    // A turn that throws is a bug of the runtime: the error surfaces as uncaught, and the remaining turns still run.
    try {
      do {
        for (turnsUntilClockRead = TURNS_PER_CLOCK_READ; turnsUntilClockRead-- > 0;) {
          const turn = turns.shift();
          if (turn === undefined) return;
          turn();
        }
      } while (performance.now() < endMs);
    } finally {
      isArmed = false;
      if (turns.length() > 0) arm();
    }
  };

  return {
    messagesPerTurn,
    wasLong: () => void (turnsUntilClockRead = 0),
    schedule: (turn) => {
      turns.push(turn);
      if (!isArmed) arm();
    },
  };
}
