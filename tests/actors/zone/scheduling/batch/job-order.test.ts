// Whose turn it is among waiting Jobs, and which of them are tried at the same time.

import assert from 'node:assert/strict';
import * as fc from 'fast-check';
import {
  createJobQueue,
  PASS_LIMIT,
} from '../../../../../actors/zone/scheduling/batch/job-queue.ts';
import type { JobOfPod, Order } from '../../../../../actors/zone/scheduling/batch/job-queue.ts';
import { amountsOf } from '../../../../../actors/zone/scheduling/batch/dominant-share.ts';
import type { Amounts } from '../../../../../actors/zone/scheduling/batch/dominant-share.ts';
import { inTurn, type WaitingJob } from '../../../../../actors/zone/scheduling/batch/job-order.ts';

const amounts = (cpu: number, memory = 0, gpus = 0): Amounts =>
  amountsOf({ cpuMillis: cpu * 1_000, memoryBytes: memory, others: { gpu: gpus }, pods: 0 });
const ZONE = amounts(10, 100, 2);
const NOBODY = (): Amounts => amounts(0);

/** `NAMESPACE/NAME` with CPUs, by age. */
const job = (
  name: string,
  { priority = 0, sinceMs = 0, asked = amounts(1) }: Partial<WaitingJob> = {},
): WaitingJob => ({ uid: name, namespace: name.split('/')[0]!, priority, sinceMs, asked });
const names = (jobs: readonly WaitingJob[]): string => jobs.map(({ uid }) => uid).join(' ');

describe('the turns of waiting Jobs', () => {
  it('go by priority before anything else, and by age within a namespace', () => {
    const jobs = [
      job('a/young', { sinceMs: 3 }),
      job('a/old', { sinceMs: 1 }),
      job('b/urgent', { sinceMs: 9, priority: 5, asked: amounts(9) }),
      job('b/next', { sinceMs: 2 }),
    ];
    assert.equal(names(inTurn(jobs, NOBODY, ZONE)), 'b/urgent a/old a/young b/next');
  });

  it('go to the namespace whose Jobs have the smaller dominant resource share', () => {
    const jobs = [job('cpus/x', { sinceMs: 1 }), job('gpus/x', { sinceMs: 2 })];
    const held = new Map([
      ['cpus', amounts(4, 0, 0)],
      ['gpus', amounts(1, 0, 1)],
    ]);
    assert.equal(names(inTurn(jobs, (name) => held.get(name)!, ZONE)), 'cpus/x gpus/x');
    held.set('cpus', amounts(6));
    assert.equal(names(inTurn(jobs, (name) => held.get(name)!, ZONE)), 'gpus/x cpus/x');
  });

  it('alternate between namespaces, however many Jobs one has', () => {
    const flood = Array.from({ length: 4 }, (_, at) => job(`a/${at}`, { sinceMs: at }));
    const others = [job('b/0', { sinceMs: 50 }), job('b/1', { sinceMs: 51 })];
    assert.equal(names(inTurn([...flood, ...others], NOBODY, ZONE)), 'a/0 b/0 a/1 b/1 a/2 a/3');
    assert.equal(names(inTurn([...flood, ...others], NOBODY, ZONE, 2)), 'a/0 b/0');
  });
});

describe('scheduling/batch/job-queue', () => {
  const order: Order = (jobs, limit) => inTurn(jobs, NOBODY, ZONE, limit);
  const about = (uid: string, sinceMs = 0, isGang = false): JobOfPod => ({
    uid,
    namespace: 'a',
    priority: 0,
    sinceMs,
    isGang,
  });
  /** Tries all that are due; `fits` says which pods find a node. */
  const inspect = (
    queue: ReturnType<typeof createJobQueue>,
    nowMs: number,
    fits: (key: string) => boolean = () => false,
  ): readonly string[] => {
    const tried: string[] = [];
    while (queue.next(nowMs, order) !== undefined) {
      const { keys } = queue.take(512);
      tried.push(...keys);
      for (const key of keys.filter(fits)) queue.remove(key);
      const refused = keys.filter((key) => !fits(key));
      queue.settle(nowMs, keys.length - refused.length, refused);
    }
    return tried;
  };

  it('tries Jobs together that waited, though they failed at different times', () => {
    const queue = createJobQueue();
    for (const [at, uid] of ['old', 'middle', 'young'].entries()) {
      queue.add(uid, about(uid, at), amounts(1));
      assert.deepEqual(inspect(queue, at * 1_000), [uid]);
    }
    assert.deepEqual(inspect(queue, 10_000), []);
    queue.stir();
    assert.deepEqual(inspect(queue, 20_000), ['old', 'middle', 'young']);
  });

  it('takes a gang by itself, with all of its pods', () => {
    const queue = createJobQueue();
    queue.add('x', about('x', 1), amounts(1));
    for (const key of ['g1', 'g2']) queue.add(key, about('gang', 2, true), amounts(1));
    queue.add('y', about('y', 3), amounts(1));
    assert.equal(queue.next(0, order), 0);
    assert.deepEqual(queue.take(512), { keys: ['x'], isOfJobs: true });
    assert.deepEqual(queue.take(512), { keys: ['g1', 'g2'], isOfJobs: true, gang: 'gang' });
    assert.deepEqual(queue.take(512), { keys: ['y'], isOfJobs: true });
    queue.settle(0, 4, []);
    queue.add('g3', about('gang', 2, true), amounts(1));
    queue.next(0, order);
    assert.deepEqual(queue.take(512).keys, ['g1', 'g2', 'g3']);
  });

  it('backs off longer each time that nothing fits, but never for a new Job', () => {
    const queue = createJobQueue();
    queue.add('x', about('x'), amounts(1));
    const rests: number[] = [];
    for (let nowMs = 0; rests.length < 12;) {
      inspect(queue, nowMs);
      queue.stir();
      const nextMs = queue.dueMs(nowMs)!;
      rests.push(nextMs - nowMs);
      nowMs = nextMs;
    }
    assert.deepEqual(rests.slice(0, 4), [50, 100, 200, 400]);
    assert.equal(rests.at(-1), 10_000);
    queue.add('y', about('y'), amounts(1));
    assert.equal(queue.dueMs(1), 1);
  });

  it('tries each Job of a long queue again, though those at its head never fit', () => {
    const queue = createJobQueue();
    const count = 5 * PASS_LIMIT;
    for (let at = 0; at < count; at++) queue.add(`${at}`, about(`${at}`, at), amounts(1));
    inspect(queue, 0);
    const tried = new Set<string>();
    let nowMs = 0;
    for (let looks = 0; looks < 6; looks++) {
      queue.stir();
      nowMs = queue.dueMs(nowMs)!;
      for (const key of inspect(queue, nowMs)) tried.add(key);
    }
    assert.equal(tried.size, count);
  });

  it('forgets no pod and keeps none, whatever happens', async () => {
    const key = fc.constantFrom('a1', 'a2', 'b1', 'b2', 'c1');
    const step = fc.oneof(
      fc.record({ type: fc.constant('add' as const), key }),
      fc.record({ type: fc.constant('remove' as const), key }),
      fc.record({ type: fc.constant('stir' as const) }),
      fc.record({ type: fc.constant('look' as const), fits: fc.array(key) }),
    );
    await fc.assert(
      fc.property(fc.array(step, { maxLength: 40 }), (steps) => {
        const queue = createJobQueue();
        const all = new Set<string>();
        let nowMs = 0;
        for (const one of steps) {
          nowMs += 20_000;
          const fits = new Set<string>(one.type === 'look' ? one.fits : []);
          if (one.type === 'add') {
            queue.add(one.key, about(one.key[0]!, 0, one.key.startsWith('b')), amounts(1));
            all.add(one.key);
          } else if (one.type === 'remove') {
            queue.remove(one.key);
            all.delete(one.key);
          } else if (one.type === 'stir') queue.stir();
          else
            for (const found of inspect(queue, nowMs, (found) => fits.has(found))) {
              assert.ok(all.has(found));
              if (fits.has(found)) all.delete(found);
            }
          assert.equal(queue.size(), all.size);
        }
        queue.stir();
        assert.deepEqual(new Set(inspect(queue, nowMs + 20_000)), all);
      }),
    );
  });
});
