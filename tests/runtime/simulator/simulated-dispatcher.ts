// The dispatcher of a simulation: the seed picks which waiting actor of which peer runs next.

import type { Dispatcher } from '../../../runtime/dispatcher.ts';
import type { Random } from '../../../runtime/random.ts';

/** One message per turn, so that the seed can pick any possible order of messages between actors. */
const messagesPerTurn = 1;

export interface SimulatedDispatcher {
  /** Makes the dispatcher of one peer; `enter` runs, postpones or drops each turn. */
  readonly forPeer: (enter: (turn: () => void) => void) => Dispatcher;
  /** Runs one turn; false if no turn is waiting. */
  readonly runOne: () => boolean;
  readonly waiting: () => number;
}

/** `onPick` is called with each choice before its turn runs, for the trace. */
export function createSimulatedDispatcher(
  random: Random,
  onPick: (picked: number, waiting: number) => void,
): SimulatedDispatcher {
  // Two parallel arrays, which are cheaper than one object per turn.
  const turns: (() => void)[] = [];
  const entries: ((turn: () => void) => void)[] = [];

  return {
    forPeer: (enter) => ({
      messagesPerTurn,
      schedule: (turn) => {
        turns.push(turn);
        entries.push(enter);
      },
    }),
    runOne: () => {
      const waiting = turns.length;
      if (waiting === 0) return false;
      const picked = waiting === 1 ? 0 : random.integer(waiting);
      const turn = turns[picked]!;
      const enter = entries[picked]!;
      turns[picked] = turns[waiting - 1]!;
      entries[picked] = entries[waiting - 1]!;
      turns.pop();
      entries.pop();
      onPick(picked, waiting);
      enter(turn);
      return true;
    },
    waiting: () => turns.length,
  };
}
