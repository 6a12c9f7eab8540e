// The queries of a peer share its memory and its event loop.

import assert from 'node:assert/strict';
import { MIB } from '../../../actors/promql/query-budget.ts';
import { createQueryPool } from '../../../actors/promql/query-pool.ts';
import { OverloadError } from '../../../actors/promql/query-error.ts';
import type { Clock } from '../../../runtime/index.ts';

function world() {
  const timers: (() => void)[] = [];
  const clock: Clock = {
    monotonicMs: () => 0,
    wallMs: () => 0,
    setTimer: (_, fire) => {
      timers.push(fire);
      return { cancel: () => undefined };
    },
  };
  return { timers, open: createQueryPool(clock) };
}

describe('the pool of queries', () => {
  it('takes memory back from the user who holds the most', () => {
    const { open } = world();
    const dropped: number[] = [];
    const greedy = [10, 30, 20, 25, 25, 25].map((size) => {
      const budget = open(Infinity, 'greedy');
      budget.hold(size * MIB);
      budget.onClose(() => dropped.push(size));
      return budget;
    });
    const other = open(Infinity, 'other');
    other.hold(40 * MIB);
    assert.deepEqual(dropped, [30]);
    assert.throws(() => greedy[1]!.spend(1), OverloadError);
    assert.throws(() => other.hold(80 * MIB), /limit of 160 MiB/);
  });

  it('has all memory again when its queries have ended', () => {
    const { open } = world();
    for (let round = 0; round < 2_000; round++) {
      const budget = open(Infinity);
      budget.hold(128 * MIB);
      assert.equal(budget.heldBytes, 128 * MIB);
      budget.close();
    }
  });

  it('resumes one query in each turn of the event loop', async () => {
    const { open, timers } = world();
    const resumed: number[] = [];
    const waits = [0, 1, 2].map((at) =>
      open(Infinity)
        .spend(1e6)!
        .then(() => resumed.push(at)),
    );
    for (const [at, wait] of waits.entries()) {
      assert.equal(timers.length, 1);
      timers.pop()!();
      await wait;
      assert.equal(resumed.length, at + 1);
    }
    assert.equal(timers.length, 0);
  });
});
