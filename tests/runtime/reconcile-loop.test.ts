// The reconcile loop and the work queue: wake-ups, retries and supervision.

import assert from 'node:assert/strict';
import { loopGroup, SkeinError, spawnLoop, spawnQueue, wait } from '../../runtime/index.ts';
import type { LoopDefinition } from '../../runtime/index.ts';
import { createWorld } from './simulated-system.ts';

/** Runs a loop whose n-th step is `steps[n]`, and records when each step began, in tenths of a second. */
function openLoop(steps: readonly LoopDefinition['step'][], rest: Partial<LoopDefinition> = {}) {
  const world = createWorld();
  const began: number[] = [];
  const loop = spawnLoop(world.system.spawn, 'loop', {
    ...rest,
    step: async (context) => {
      began.push(Math.round(world.simulation.nowMs() / 100));
      return steps[began.length - 1]?.(context);
    },
  });
  return { ...world, loop, began };
}

const slow: LoopDefinition['step'] = ({ clock }) => wait(clock, 1_000).then(() => undefined);
const throwing = (error: Error) => (): Promise<never> => Promise.reject(error);

describe('a reconcile loop', () => {
  it('runs once more for any number of wake-ups during a step', async () => {
    const { loop, pass, began, system } = openLoop([slow, slow]);
    await pass(500);
    for (let count = 0; count < 50_000; count++) loop.wake();
    await pass(10_000);
    assert.deepEqual(began, [0, 10]);
    assert.equal(system.counters().deadLetters, 0);
  });

  it('runs again after the delay that a step returns, unless it is woken earlier', async () => {
    const later = (): Promise<number> => Promise.resolve(5_000);
    const { loop, pass, began } = openLoop([later, later]);
    await pass(6_000);
    loop.wake();
    await pass(60_000);
    assert.deepEqual(began, [0, 50, 60]);
  });

  it('waits for a pause in the changes when it is debounced', async () => {
    const { loop, pass, began } = openLoop([], { startAfterMs: 60_000 });
    for (let count = 0; count < 3; count++) {
      loop.debounce(2_000);
      await pass(1_000);
    }
    await pass(120_000);
    assert.deepEqual(began, [40]);
  });

  it('retries a SkeinError with a growing delay, and keeps its watches', async () => {
    const refused = throwing(new SkeinError('unavailable', 'no quorum'));
    let watches = 0;
    const watch = (): readonly (() => void)[] => {
      watches += 1;
      return [];
    };
    const { pass, began } = openLoop([refused, refused, refused], { watch });
    await pass(60_000);
    assert.deepEqual({ began, watches }, { began: [0, 5, 15, 35], watches: 1 });
  });

  it('restarts after a bug, with new watches, and never ends the peer', async () => {
    const counts = { started: 0, stopped: 0 };
    const watch = (): readonly (() => void)[] => {
      counts.started += 1;
      return [() => (counts.stopped += 1)];
    };
    const bugs = Array.from({ length: 100 }, () => throwing(new TypeError('a bug')));
    const { pass, failures } = openLoop(bugs, { watch });
    await pass(3_600_000);
    assert.deepEqual({ ...counts, failures }, { started: 101, stopped: 100, failures: [] });
  });

  it('begins no step after it is stopped, and aborts the running one', async () => {
    let signal: AbortSignal | undefined;
    const { loop, pass, began, system } = openLoop([
      (context) => {
        ({ signal } = context);
        return slow(context);
      },
    ]);
    await pass(500);
    loop.wake();
    loop.stop();
    await pass(10_000);
    assert.deepEqual([began, signal?.aborted, system.counters().living], [[0], true, 0]);
  });

  it('ends with the actor that spawned it', async () => {
    const { system, pass } = createWorld();
    let steps = 0;
    system.spawn('owner', loopGroup, (ctx) => {
      spawnLoop(ctx.spawn, 'loop', { step: () => Promise.resolve(++steps * 1_000) });
      ctx.clock.setTimer(2_000, () => ctx.stop(ctx.self));
      return [];
    });
    await pass(60_000);
    assert.deepEqual([steps, system.counters().living], [2, 0]);
  });
});

describe('a work queue', () => {
  it('retries a key that fails or throws after its delay, and meanwhile serves the others', async () => {
    const { system, simulation, pass } = createWorld();
    const seen: string[] = [];
    let enqueue = (_key: string): void => undefined;
    spawnQueue(system.spawn, 'queue', {
      retryMs: 2_000,
      watch: (add) => {
        enqueue = add;
        ['fails', 'throws', 'works', 'works'].forEach((key) => add(key));
        return [];
      },
      step: (key) => {
        const seconds = Math.round(simulation.nowMs() / 1_000);
        seen.push(`${seconds} ${key}`);
        if (seconds > 0 || key === 'works') return Promise.resolve([]);
        return key === 'fails' ? Promise.resolve([key]) : Promise.reject(new TypeError('a bug'));
      },
    });
    await pass(1_000);
    enqueue('late');
    await pass(60_000);
    assert.deepEqual(seen, ['0 fails', '0 throws', '0 works', '1 late', '2 fails', '2 throws']);
  });
});
