// The scheduler's queue: priority, age, backoff, and the events that requeue a pod.

import assert from 'node:assert/strict';
import * as fc from 'fast-check';
import {
  createPodQueue,
  RECHECK_INTERVAL_MS,
} from '../../../../actors/zone/scheduling/pod-queue.ts';
import type { Stored } from '../../../../actors/kinds/kinds.ts';
import { asStored } from '../../../stored-objects.ts';

const pod = (priority: number, second: number): Stored<'Pod'> =>
  asStored({
    metadata: { creationTimestamp: `2026-01-01T00:00:${String(second).padStart(2, '0')}Z` },
    spec: { containers: [], priority },
  });

describe('scheduling/pod-queue', () => {
  it('takes higher priority first, then older, at most as many as asked for', () => {
    const queue = createPodQueue();
    queue.add('young', pod(0, 30));
    queue.add('old', pod(0, 10));
    queue.add('urgent', pod(5, 50));
    assert.deepEqual(queue.take(2), ['urgent', 'old']);
    queue.add('newest', pod(9, 59));
    assert.deepEqual(queue.take(9), ['newest', 'young']);
    assert.deepEqual(queue.take(9), []);
  });

  it('backs off longer each time a pod finds no node, until something changes', () => {
    const queue = createPodQueue();
    queue.add('a', pod(0, 0));
    queue.take(1);
    queue.rest('a', pod(0, 0), 1_000);
    assert.equal(queue.wake(1_000), 1_000 + RECHECK_INTERVAL_MS);
    queue.stir();
    assert.equal(queue.wake(1_010), 1_050);
    assert.equal(queue.wake(1_050), undefined);
    assert.deepEqual(queue.take(1), ['a']);
    queue.rest('a', pod(0, 0), 2_000);
    queue.stir();
    assert.equal(queue.wake(2_000), 2_100);
  });

  it('retries a waiting pod at once when the pod itself changes', () => {
    const queue = createPodQueue();
    queue.add('a', pod(0, 0));
    queue.take(1);
    queue.rest('a', pod(0, 0), 1_000);
    queue.add('a', pod(0, 0));
    assert.deepEqual(queue.take(1), ['a']);
    assert.equal(queue.resting(), 0);
  });

  it('eventually retries a waiting pod although nothing changed', () => {
    const queue = createPodQueue();
    queue.add('a', pod(0, 0));
    queue.take(1);
    queue.rest('a', pod(0, 0), 0);
    queue.wake(RECHECK_INTERVAL_MS);
    assert.deepEqual(queue.take(1), ['a']);
  });

  it('forgets a pod that is removed', () => {
    const queue = createPodQueue();
    queue.add('a', pod(0, 0));
    queue.add('b', pod(0, 0));
    queue.take(1);
    queue.rest('a', pod(0, 0), 0);
    queue.remove('a');
    queue.remove('b');
    queue.wake(RECHECK_INTERVAL_MS);
    assert.deepEqual([queue.eager(), queue.resting()], [0, 0]);
  });

  it('requeues and returns the same pods, in the same order, as a full scan', async () => {
    const key = fc.constantFrom('a', 'b', 'c', 'd', 'e');
    const step = fc.oneof(
      fc.record({ type: fc.constant('add' as const), key, priority: fc.nat(2) }),
      fc.record({ type: fc.constant('remove' as const), key }),
      fc.record({ type: fc.constant('take' as const), limit: fc.integer({ min: 1, max: 3 }) }),
      fc.record({ type: fc.constant('stir' as const) }),
      fc.record({
        type: fc.constant('pass' as const),
        ms: fc.constantFrom(10, 60, RECHECK_INTERVAL_MS),
      }),
    );
    await fc.assert(
      fc.property(fc.array(step, { maxLength: 40 }), (steps) => {
        const queue = createPodQueue();
        /** When each pod may be tried, or will be without any change, and how often it has failed. */
        const all = new Map<
          string,
          { priority: number; notBeforeMs: number; dueMs: number; failures: number }
        >();
        let nowMs = 0;
        for (const one of steps) {
          if (one.type === 'add') {
            queue.add(one.key, pod(one.priority, 0));
            all.set(one.key, { priority: one.priority, notBeforeMs: 0, dueMs: 0, failures: 0 });
          } else if (one.type === 'remove') {
            queue.remove(one.key);
            all.delete(one.key);
          } else if (one.type === 'stir') {
            queue.stir();
            for (const each of all.values()) each.dueMs = Math.min(each.dueMs, each.notBeforeMs);
          } else if (one.type === 'pass') {
            nowMs += one.ms;
            const resting = [...all.values()].map(({ dueMs }) => dueMs).filter((ms) => ms > nowMs);
            const next = resting.length === 0 ? undefined : Math.min(...resting);
            assert.equal(queue.wake(nowMs), next);
            for (const each of all.values()) if (each.dueMs <= nowMs) each.dueMs = 0;
          } else {
            const eager = [...all].filter(([, { dueMs }]) => dueMs === 0);
            const expected = eager
              .sort(([a, one], [b, other]) => other.priority - one.priority || (a < b ? -1 : 1))
              .slice(0, one.limit);
            assert.deepEqual(
              queue.take(one.limit),
              expected.map(([name]) => name),
            );
            for (const [name, each] of expected) {
              queue.rest(name, pod(each.priority, 0), nowMs);
              each.notBeforeMs = nowMs + Math.min(50 * 2 ** each.failures, 10_000);
              each.dueMs = nowMs + RECHECK_INTERVAL_MS;
              each.failures += 1;
            }
          }
        }
      }),
    );
  });
});
