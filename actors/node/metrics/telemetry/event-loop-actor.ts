// Measures the delay of the event loop: whatever blocks it makes everything in this process wait.

import type { Actor } from '../../../../runtime/index.ts';
import type { Histogram } from './peer/histogram.ts';

const SAMPLE_INTERVAL_MS = 1_000;

export interface EventLoopOptions {
  /** A histogram of the delays in seconds. */
  readonly lags: Pick<Histogram, 'observe'>;
}

type EventLoopMessage = { readonly type: 'poll' };
interface EventLoopState extends EventLoopOptions {
  readonly dueMs: number;
}

export const eventLoopActor: Actor<EventLoopMessage, EventLoopState, EventLoopOptions> = {
  start: (options, ctx) => {
    ctx.after('poll', SAMPLE_INTERVAL_MS, { type: 'poll' });
    return { ...options, dueMs: ctx.clock.monotonicMs() + SAMPLE_INTERVAL_MS };
  },
  receive: (state, _message, ctx) => {
    const nowMs = ctx.clock.monotonicMs();
    state.lags.observe(Math.max(0, nowMs - state.dueMs) / 1_000);
    ctx.after('poll', SAMPLE_INTERVAL_MS, { type: 'poll' });
    return { ...state, dueMs: nowMs + SAMPLE_INTERVAL_MS };
  },
};
