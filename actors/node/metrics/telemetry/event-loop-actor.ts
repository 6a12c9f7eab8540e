// Measures the delay of the event loop: whatever blocks it makes everything in this process wait.

import type { Actor } from '../../../../runtime/index.ts';
import type { Histogram } from './peer/histogram.ts';

const LOOK_EVERY_MS = 1_000;

export interface EventLoopOptions {
  /** A histogram of the delays in seconds. */
  readonly lags: Pick<Histogram, 'observe'>;
}

type EventLoopMessage = { readonly type: 'look' };
interface EventLoopState extends EventLoopOptions {
  readonly dueMs: number;
}

export const eventLoopActor: Actor<EventLoopMessage, EventLoopState, EventLoopOptions> = {
  start: (options, ctx) => {
    ctx.after('look', LOOK_EVERY_MS, { type: 'look' });
    return { ...options, dueMs: ctx.clock.monotonicMs() + LOOK_EVERY_MS };
  },
  receive: (state, _message, ctx) => {
    const nowMs = ctx.clock.monotonicMs();
    state.lags.observe(Math.max(0, nowMs - state.dueMs) / 1_000);
    ctx.after('look', LOOK_EVERY_MS, { type: 'look' });
    return { ...state, dueMs: nowMs + LOOK_EVERY_MS };
  },
};
