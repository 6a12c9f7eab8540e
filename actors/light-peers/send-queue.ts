// Shares a full peer's event loop among the streams of its light peers.
//
// All streams want to send at the same moment: after a change of a Service, or when they arrive from a lost full peer.
// If that stalled this peer, its own light peers would move on too, and stall the next one.

import type { Clock } from '../../runtime/index.ts';

/** A turn of the event loop ends after this time or this many steps, since their encryption follows in the same turn. */
const TURN_MS = 4;
const TURN_STEPS = 16;
/** Changes are collected for this long, and for longer while sending them takes over a tenth of the time. */
export const BATCH_INTERVAL_MS = 100;
const BATCH_INTERVAL_LIMIT_MS = 1_000;
const REST_FACTOR = 9;

type Step = () => void;

/** A step that is queued several times runs once. */
export interface SendQueue {
  /** Runs the step after those that already wait. */
  readonly soon: (step: Step) => void;
  /** Like `soon`, for work that has a result or may throw. */
  readonly run: <T>(work: () => T) => Promise<T>;
  /** Runs the step with the next batch. */
  readonly batch: (step: Step) => void;
}

export function createSendQueue(clock: Clock): SendQueue {
  const ready = new Set<Step>();
  const batched = new Set<Step>();
  let isRunning = false;
  let isBatching = false;

  const runTurn = (): void => {
    const endMs = clock.monotonicMs() + TURN_MS;
    for (const step of [...ready].slice(0, TURN_STEPS)) {
      // Remove the step before it runs, so that it can queue itself again, behind the other streams.
      ready.delete(step);
      // This run also covers the changes for which the step was batched.
      batched.delete(step);
      step();
      if (clock.monotonicMs() >= endMs) break;
    }
    isRunning = ready.size > 0;
    // A timer, and not a loop, so that Raft's messages and the mesh's probes are handled between turns.
    if (isRunning) clock.setTimer(0, runTurn);
  };
  const soon = (step: Step): void => {
    ready.add(step);
    // Each further timer would add a turn, and so multiply the share of the event loop that sending takes.
    if (!isRunning) clock.setTimer(0, runTurn);
    isRunning = true;
  };
  const startBatch = (): void => {
    isBatching = batched.size > 0;
    if (!isBatching) return;
    const beganMs = clock.monotonicMs();
    batched.forEach(soon);
    // This runs after the steps of the batch, so it measures how long they took. `isBatching` stays set during the
    // rest, so that new changes cannot start the next batch early.
    soon(() => {
      const restMs = Math.max(BATCH_INTERVAL_MS, REST_FACTOR * (clock.monotonicMs() - beganMs));
      clock.setTimer(Math.min(restMs, BATCH_INTERVAL_LIMIT_MS), startBatch);
    });
  };
  return {
    soon,
    // The inner promise catches what `work` throws. An exception in `runTurn` would leave `isRunning` set without a
    // timer, and stop all streams.
    run: (work) =>
      new Promise((resolve) => soon(() => resolve(new Promise((done) => done(work()))))),
    batch: (step) => {
      batched.add(step);
      if (!isBatching) clock.setTimer(BATCH_INTERVAL_MS, startBatch);
      isBatching = true;
    },
  };
}
