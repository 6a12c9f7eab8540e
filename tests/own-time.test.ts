// Tests the clock of own-time.ts: time spent computing counts, and time during which the process is stalled does not.

import { ok } from 'node:assert/strict';
import { createOwnTime } from './own-time.ts';

const SPAN_MS = 400;

describe('the time that a process had', () => {
  const clock = createOwnTime();
  const tookMs = (act: () => void): number => {
    const startMs = clock.monotonicMs();
    act();
    return clock.monotonicMs() - startMs;
  };

  it('does not pass while the process stands still', () => {
    const cell = new Int32Array(new SharedArrayBuffer(4));
    const start = process.cpuUsage();
    const ms = tookMs(() => Atomics.wait(cell, 0, 0, SPAN_MS));
    // Other threads of this process may compute meanwhile, as its garbage collector does: that counts as its time.
    const { user, system } = process.cpuUsage(start);
    ok(ms < SPAN_MS / 2 + (user + system) / 1_000, `${ms} ms`);
  });

  it('passes while it computes', () => {
    const ms = tookMs(() => {
      const start = process.cpuUsage();
      while (process.cpuUsage(start).user < SPAN_MS * 1_000);
    });
    // Other threads of this process compute as well.
    ok(ms > SPAN_MS / 2, `${ms} ms`);
  });

  it('passes while it waits, and fires no timer early', async () => {
    const startMs = clock.monotonicMs();
    await new Promise<void>((resolve) => {
      clock.setTimer(SPAN_MS, resolve);
    });
    ok(clock.monotonicMs() - startMs >= SPAN_MS);
  });
});
