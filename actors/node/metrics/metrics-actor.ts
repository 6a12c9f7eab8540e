// The actor that runs a scrape cycle every 30 seconds.

import type { Actor, Context, Result } from '../../../runtime/index.ts';
import type { Collector } from './collector.ts';

const SCRAPE_INTERVAL_MS = 30_000;
/** Delays the first scrape, so that it does not slow down the peer's start. */
const FIRST_SCRAPE_DELAY_MS = 2_000;

export interface MetricsOptions {
  readonly collector: Pick<Collector, 'collect'>;
}

type MetricsMessage =
  | { readonly type: 'collect' }
  | { readonly type: 'collected'; readonly outcome: Result<void> };

interface MetricsState extends MetricsOptions {
  /** When the running cycle began, or the next one will. */
  readonly dueMs: number;
  /** The last cycle failed, and that was logged. */
  readonly isFailing: boolean;
}

const collectAt = (dueMs: number, ctx: Context<MetricsMessage>): void =>
  ctx.after('collect', Math.max(0, dueMs - ctx.clock.monotonicMs()), { type: 'collect' });

export const metricsActor: Actor<MetricsMessage, MetricsState, MetricsOptions> = {
  start: (options, ctx) => {
    const dueMs = ctx.clock.monotonicMs() + FIRST_SCRAPE_DELAY_MS;
    collectAt(dueMs, ctx);
    return { ...options, dueMs, isFailing: false };
  },
  receive: (state, message, ctx) => {
    if (message.type === 'collect') {
      ctx.run(state.collector.collect, (outcome) => ({ type: 'collected', outcome }));
      return state;
    }
    const { outcome } = message;
    if (!outcome.ok && !state.isFailing) {
      ctx.log.warn('failed to collect metrics', { why: outcome.error.message });
    }
    // Cycles missed because one took too long, or the machine was suspended, are skipped.
    const dueMs = Math.max(state.dueMs + SCRAPE_INTERVAL_MS, ctx.clock.monotonicMs());
    collectAt(dueMs, ctx);
    return { ...state, dueMs, isFailing: !outcome.ok };
  },
};
