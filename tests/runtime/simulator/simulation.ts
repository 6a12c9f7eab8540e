// The simulator: runs whole peers in one process in virtual time, with all randomness from one seed.
//
//   loop: run turns (the seed picks) -> let promises go on -> no turn waits? go to the next event

import type { Timer } from '../../../runtime/clock.ts';
import { assert, SkeinError } from '../../../runtime/errors.ts';
import { nextMacrotask } from '../../../runtime/immediate-macrotask.ts';
import { createSeededRandom, type SeededRandom } from '../../../runtime/seeded-random.ts';
import type { SimulatedClockOptions } from './simulated-clock.ts';
import { createSimulatedDispatcher } from './simulated-dispatcher.ts';
import { createEventQueue, type EventQueue } from './simulated-events.ts';
import { createSimulatedPeer, type SimulatedPeer, type SimulatedWorld } from './simulated-peer.ts';
import { createTraceDigest } from './trace-digest.ts';

/**
 * Virtual time advances in steps of 1/1024 ms: such numbers add without rounding errors, and even a timer for a tiny
 * rounding remainder advances the time.
 */
const TICKS_PER_MS = 1_024;

/** The number of turns that run before pending promises get a chance to continue. */
const TURNS_PER_BATCH = 256;

/** The most turns and events at one instant; more indicates a livelock in which virtual time never advances. */
const STEPS_PER_INSTANT_LIMIT = 50_000_000;

export type SimulationGoal =
  /** Runs until virtual time is `untilMs`. */
  | { readonly untilMs: number }
  /**
   * Runs until `until` returns true, which is checked after every batch of turns, but for at most `limitMs` of virtual
   * time.
   */
  | { readonly until: () => boolean; readonly limitMs: number };

export interface Simulation {
  readonly seed: string;
  /** For random faults and delays of the environment: fork it for each purpose. */
  readonly random: SeededRandom;
  /** True virtual time since the simulation began; no peer can see it. */
  readonly nowMs: () => number;
  /** Makes a new peer. If the peer of this name crashed, this is its next run, with a random stream of its own. */
  readonly peer: (name: string, options?: SimulatedClockOptions) => SimulatedPeer;
  /** Schedules an event outside the peers: a fault, a delivery, a client's request. */
  readonly schedule: (delayMs: number, fire: () => void) => Timer;
  /**
   * Continues in virtual time. True when the goal was reached, false when `limitMs` passed or no event is left.
   * Rejects with the error that a turn or event threw.
   */
  readonly run: (goal: SimulationGoal) => Promise<boolean>;
  /** Adds `text` to the trace. Every choice of a turn and every event is part of it anyway. */
  readonly trace: (text: string) => void;
  /** Same seed, same digest; 16 hexadecimal digits. */
  readonly digest: () => string;
  /** Turns run and events fired so far. */
  readonly steps: () => number;
}

const freeWork: SimulatedWorld['work'] = (act) => {
  act();
  return 0;
};

/** By default work takes no virtual time. */
export function createSimulation(seed: string | number, work = freeWork): Simulation {
  const random = createSeededRandom(seed);
  const digest = createTraceDigest();
  const events = createEventQueue();
  const incarnations = new Map<string, { count: number; peer: SimulatedPeer }>();
  let nowMs = 0;
  let steps = 0;
  // How many steps had been taken when the present instant began.
  let instantSteps = 0;
  let isRunning = false;

  const dispatcher = createSimulatedDispatcher(random.fork('turns'), (picked, waiting) => {
    steps++;
    if (waiting > 1) digest.number(picked);
  });
  const schedule = (delayMs: number, fire: () => void): Timer => {
    const event = events.add(roundUp(nowMs + Math.max(0, delayMs)), fire);
    return { cancel: () => events.cancel(event) };
  };
  const world = { nowMs: () => nowMs, schedule, dispatcher, work };

  /** Advances to the next instant and runs its events; false if that instant is after `endMs`. */
  const advance = (endMs: number): boolean => {
    const nextMs = events.nextMs();
    if (nextMs === undefined || nextMs > endMs) return false;
    if (nextMs > nowMs) instantSteps = steps;
    nowMs = nextMs;
    digest.number(nowMs * TICKS_PER_MS);
    steps += fireDue(events, nowMs);
    return true;
  };

  const run = async (goal: SimulationGoal): Promise<boolean> => {
    const until = 'until' in goal ? goal.until : undefined;
    const endMs = roundUp('until' in goal ? nowMs + goal.limitMs : goal.untilMs);
    for (;;) {
      for (let left = TURNS_PER_BATCH; left > 0 && dispatcher.runOne(); left--);
      await nextMacrotask();
      if (until?.() === true) return true;
      if (dispatcher.waiting() === 0 && !advance(endMs)) break;
      if (steps - instantSteps > STEPS_PER_INSTANT_LIMIT) throw standsStill(nowMs);
    }
    nowMs = Math.max(nowMs, endMs);
    return until === undefined;
  };

  return {
    seed: String(seed),
    random,
    nowMs: () => nowMs,
    peer: (name, options = {}) => {
      const last = incarnations.get(name);
      assert(
        last === undefined || last.peer.status() === 'crashed',
        `two running peers are named "${name}"`,
      );
      const count = (last?.count ?? 0) + 1;
      const stream = random.fork(`peer ${name} life ${count}`);
      const peer = createSimulatedPeer(world, name, stream, options);
      incarnations.set(name, { count, peer });
      return peer;
    },
    schedule,
    run: async (goal) => {
      assert(!isRunning, 'the simulation is already running');
      isRunning = true;
      try {
        return await run(goal);
      } finally {
        isRunning = false;
      }
    },
    trace: digest.text,
    digest: digest.value,
    steps: () => steps,
  };
}

function roundUp(timeMs: number): number {
  return Math.ceil(timeMs * TICKS_PER_MS) / TICKS_PER_MS;
}

/**
 * Runs the events that are due now and returns their number. Events that they add for the same instant wait until the
 * resulting turns have run.
 */
function fireDue(events: EventQueue, nowMs: number): number {
  const lastOrder = events.lastOrder();
  for (let fired = 0; ; fired++) {
    const fire = events.takeDue(nowMs, lastOrder);
    if (fire === undefined) return fired;
    fire();
  }
}

function standsStill(nowMs: number): SkeinError {
  return new SkeinError(
    'overloaded',
    `virtual time stands still at ${nowMs} ms after ${STEPS_PER_INSTANT_LIMIT} steps: are actors messaging each other in a loop?`,
    { nowMs },
  );
}
