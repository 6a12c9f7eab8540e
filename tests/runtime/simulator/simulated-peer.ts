// One peer of a simulation: its own clock, randomness and dispatcher, and the ways it can fail.
//
//            freeze             crash
//   running -------> frozen ------------> crashed
//      ^  \____________|___________________^
//      |    resume     |
//      +---------------+

import type { Timer } from '../../../runtime/clock.ts';
import type { Dispatcher } from '../../../runtime/dispatcher.ts';
import { createFifo } from '../../../runtime/fifo.ts';
import type { SeededRandom } from '../../../runtime/seeded-random.ts';
import { createSimulatedClock } from './simulated-clock.ts';
import type { SimulatedClock, SimulatedClockOptions } from './simulated-clock.ts';
import type { SimulatedDispatcher } from './simulated-dispatcher.ts';

export interface SimulatedPeer {
  readonly name: string;
  readonly clock: SimulatedClock;
  /** A stream that only this run of this peer uses. */
  readonly random: SeededRandom;
  readonly dispatcher: Dispatcher;
  readonly status: () => 'running' | 'frozen' | 'crashed';
  /**
   * Calls `fire` after `delayMs` of true virtual time, as part of this peer: never after a crash, and while frozen
   * only once it resumes. A simulated network or disk delivers everything to a peer this way.
   */
  readonly schedule: (delayMs: number, fire: () => void) => Timer;
  /** Like SIGKILL: no turn, timer or event of this peer ever runs again. To restart it, make a new peer. */
  readonly crash: () => void;
  /** Like SIGSTOP: the peer's clock keeps running, but no turn, timer or event does. */
  readonly freeze: () => void;
  /** Like SIGCONT: events that came due meanwhile happen now, in order. */
  readonly resume: () => void;
}

export interface SimulatedWorld {
  readonly nowMs: () => number;
  readonly schedule: (delayMs: number, fire: () => void) => Timer;
  readonly dispatcher: SimulatedDispatcher;
  /** Runs a turn or an event of a peer, and returns how long that keeps the peer busy. */
  readonly work: (act: () => void) => number;
}

export function createSimulatedPeer(
  world: SimulatedWorld,
  name: string,
  random: SeededRandom,
  options: SimulatedClockOptions,
): SimulatedPeer {
  let status: 'running' | 'frozen' | 'crashed' = 'running';
  const held = createFifo<() => void>();

  let isBusy = false;
  /** Work that is too short to be worth an event is charged together with later work. */
  let owedMs = 0;

  /** All code of the peer runs inside this function, which enforces crashes, freezes and the time that work takes. */
  const enter = (act: () => void): void => {
    if (status === 'crashed') return;
    if (status === 'frozen' || isBusy) return held.push(act);
    owedMs += world.work(act);
    if (owedMs < 1) return;
    isBusy = true;
    world.schedule(owedMs, () => {
      isBusy = false;
      while (status === 'running' && !isBusy && held.length() > 0) enter(held.shift()!);
    });
    owedMs = 0;
  };
  const schedule = (delayMs: number, fire: () => void): Timer => {
    let isCancelled = false;
    const guarded = (): void => {
      if (!isCancelled) fire();
    };
    const timer = world.schedule(delayMs, () => enter(guarded));
    return {
      cancel: () => {
        isCancelled = true;
        timer.cancel();
      },
    };
  };

  return {
    name,
    clock: createSimulatedClock(world.nowMs, schedule, options),
    random,
    dispatcher: world.dispatcher.forPeer(enter),
    status: () => status,
    schedule,
    crash: () => {
      status = 'crashed';
      held.clear();
    },
    freeze: () => {
      if (status === 'running') status = 'frozen';
    },
    resume: () => {
      if (status !== 'frozen') return;
      status = 'running';
      while (held.length() > 0) {
        const act = held.shift()!;
        world.schedule(0, () => enter(act));
      }
    },
  };
}
