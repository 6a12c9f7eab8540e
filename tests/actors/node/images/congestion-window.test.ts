import assert from 'node:assert/strict';
import { createCongestionWindow } from '../../../../actors/node/images/congestion-window.ts';

const PIECE_MS = 10;

/** A link that carries one chunk every 10 ms, with 5 ms of latency. Returns its final queue. */
function queueAfter(seconds: number): number {
  const window = createCongestionWindow();
  const sent: number[] = [];
  let freeMs = 0;
  for (let nowMs = 0; nowMs < seconds * 1_000; nowMs++) {
    while (sent.length > 0 && sent[0]! <= nowMs) {
      sent.shift();
      window.taken(waits.shift()!, nowMs);
    }
    while (sent.length < window.pieces()) {
      freeMs = Math.max(freeMs, nowMs) + PIECE_MS;
      sent.push(freeMs + 5);
      waits.push(freeMs + 5 - nowMs);
    }
  }
  return freeMs - seconds * 1_000;
}
const waits: number[] = [];

describe('the congestion window', () => {
  it('fills a slow link, but adds little delay for other traffic', () => {
    const queuedMs = queueAfter(20);
    assert.ok(queuedMs >= PIECE_MS && queuedMs < 150, `${queuedMs} ms`);
  });

  it('grows while there is no congestion', () => {
    const window = createCongestionWindow();
    for (let i = 0; i < 100; i++) window.taken(1, i);
    assert.equal(window.pieces(), 64);
  });
});
