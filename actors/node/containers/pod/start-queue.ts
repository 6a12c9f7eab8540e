// Limits how many pods start at once, so that a peer that gets hundreds of them stays responsive.

import type { Clock } from '../../../../runtime/index.ts';

/** Starting a pod takes CPU more than anything else. */
const STARTS_PER_CPU = 2;
const MIN_CONCURRENT_STARTS = 4;

/** A pod start that takes longer than this is not CPU-bound, so the next pod may start. */
const TURN_TIMEOUT_MS = 5_000;

export interface StartQueue {
  /**
   * Registers a pod that is being prepared. The pod calls `enter` when it is prepared, and is queued unless `leave` was
   * called before.
   */
  readonly join: (uid: string) => {
    /** Resolves with a function that ends the turn, or with undefined if the pod has left the queue. */
    readonly enter: () => Promise<(() => void) | undefined>;
  };
  /** Cancels the pod's start. The pod is removed from the queue, but a turn that has already begun continues. */
  readonly leave: (uid: string) => void;
}

export function createStartQueue(clock: Clock, cpus: number): StartQueue {
  const limit = Math.max(MIN_CONCURRENT_STARTS, STARTS_PER_CPU * Math.floor(cpus));
  const joined = new Map<string, symbol>();
  const waiting = new Map<string, (isNext: boolean) => void>();
  let starting = 0;

  const next = (): void => {
    const [first] = waiting;
    if (first === undefined || starting >= limit) return;
    const [uid, call] = first;
    waiting.delete(uid);
    starting++;
    call(true);
  };
  const beginTurn = (): (() => void) => {
    let isOver = false;
    const end = (): void => {
      timer.cancel();
      if (isOver) return;
      isOver = true;
      starting--;
      next();
    };
    const timer = clock.setTimer(TURN_TIMEOUT_MS, end);
    return end;
  };
  const leave: StartQueue['leave'] = (uid) => {
    joined.delete(uid);
    const call = waiting.get(uid);
    waiting.delete(uid);
    call?.(false);
  };

  return {
    join: (uid) => {
      leave(uid);
      const ticket = Symbol(uid);
      joined.set(uid, ticket);
      return {
        enter: async () => {
          if (joined.get(uid) !== ticket) return undefined;
          const isNext = await new Promise<boolean>((call) => {
            waiting.set(uid, call);
            next();
          });
          return isNext ? beginTurn() : undefined;
        },
      };
    },
    leave,
  };
}
