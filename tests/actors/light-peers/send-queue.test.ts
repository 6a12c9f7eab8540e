// The streams of light peers take only short turns of a full peer's event loop.

import assert from 'node:assert/strict';
import { createSendQueue } from '../../../actors/light-peers/send-queue.ts';
import type { Clock } from '../../../runtime/index.ts';

/** A queue whose steps each take `stepMs`. `turns` runs the timers, and yields the delay and the number of steps of each. */
function scene(streams: number, stepMs: number) {
  let [nowMs, ran] = [0, 0];
  const timers: (readonly [number, () => void])[] = [];
  const clock: Clock = {
    monotonicMs: () => nowMs,
    wallMs: () => nowMs,
    setTimer: (delayMs, fire) => (timers.push([delayMs, fire]), { cancel: () => undefined }),
  };
  const steps = Array.from({ length: streams }, () => (): void => {
    nowMs += stepMs;
    ran++;
  });
  function* turns(): Generator<{ readonly delayMs: number; readonly ran: number }> {
    for (const [delayMs, fire] of timers) {
      [nowMs, ran] = [nowMs + delayMs, 0];
      fire();
      yield { delayMs, ran };
    }
  }
  return { queue: createSendQueue(clock), steps, turns };
}

describe('the send queue of a full peer', () => {
  it('runs each step once, and few in one turn', () => {
    const { queue, steps, turns } = scene(160, 3);
    for (const add of [queue.soon, queue.soon]) steps.forEach(add);
    assert.deepEqual(
      [...turns()].map(({ ran }) => ran),
      Array(80).fill(2),
    );
  });

  it('collects changes for longer when sending them is expensive, up to a second', () => {
    const restMs = (streams: number): number => {
      const { queue, steps, turns } = scene(streams, 2);
      steps.forEach(queue.batch);
      return [...turns()].at(-1)!.delayMs;
    };
    assert.deepEqual([5, 50, 160].map(restMs), [100, 900, 1_000]);
  });

  it('continues after work that throws', async () => {
    const { queue, steps, turns } = scene(1, 1);
    const refused = queue.run(() => assert.fail('behind'));
    steps.forEach(queue.soon);
    assert.deepEqual([...turns()], [{ delayMs: 0, ran: 1 }]);
    await assert.rejects(refused, /behind/);
  });
});
