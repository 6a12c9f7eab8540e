// A lane that switches between its stream and dedicated connections loses, duplicates and reorders nothing.

import { deepEqual, equal, ok } from 'node:assert/strict';
import * as fc from 'fast-check';
import { createSeededRandom } from '../../../runtime/index.ts';
import { frameOf, simulateExpress } from './simulated-dedicated.ts';
import type { End, SimulatedExpress } from './simulated-dedicated.ts';

const MIB = 1024 * 1024;

/** Lets everything arrive that is under way, and what is sent in answer to it. */
const settle = (world: SimulatedExpress): void => {
  while (world.step());
};

/** As often as a lane may go without a sign of life, and more. */
const LONG = 20;

describe('a lane with a dedicated connection', () => {
  it('carries every frame once and in order, whenever connections open, break and stand still', async () => {
    let carried = 0;
    const run = (seed: number): void => {
      const random = createSeededRandom(`express ${seed}`);
      const world = simulateExpress(random, MIB);
      const sent: Record<End, number> = { a: 0, b: 0 };
      const send = (end: End): void => {
        ok(world.lanes[end].send(frameOf(sent[end])), 'refused');
        sent[end] += 1;
      };
      for (let at = 0; at < 1_500; at++) {
        const chance = random.integer(100);
        if (chance < 30) send(random.integer(2) === 0 ? 'a' : 'b');
        else if (chance < 95) world.step();
        else if (chance < 97) world.care();
        else if (chance < 98) world.cut();
        else if (world.lanes.a.wantsWire()) world.dial();
      }
      settle(world);
      // The last frames may have been lost with a connection that neither side closed. `care` detects that.
      for (let round = 0; round < LONG; round++) {
        world.care();
        settle(world);
      }
      deepEqual(world.faults, []);
      for (const [from, to] of [['a', 'b'] as const, ['b', 'a'] as const]) {
        const all = Array.from({ length: sent[from] }, (_, number) => number);
        deepEqual(world.arrived[to], all);
      }
      carried += world.carried();
    };
    await fc.assert(fc.property(fc.nat(), run), { numRuns: 300 });
    ok(carried > 0, 'no connection carried anything');
  });

  const moved = (limitBytes = MIB): SimulatedExpress => {
    const world = simulateExpress(createSeededRandom('express'), limitBytes);
    for (let at = 0; at < 40; at++) world.lanes.a.send(frameOf(at));
    settle(world);
    ok(world.lanes.a.wantsWire());
    world.dial();
    settle(world);
    ok(!world.lanes.a.wantsWire());
    return world;
  };

  it('is not worth a connection while it carries next to nothing', () => {
    const world = simulateExpress(createSeededRandom('idle'), MIB);
    world.lanes.a.send(frameOf(0));
    settle(world);
    equal(world.lanes.a.wantsWire(), false);
  });

  it('applies back-pressure without acknowledgements, and continues when they arrive', () => {
    const world = moved(1_000);
    let count = 0;
    while (world.lanes.a.send(frameOf(count, 96))) count += 1;
    equal(count, 10);
    settle(world);
    world.care();
    world.care();
    settle(world);
    ok(world.lanes.a.send(frameOf(count, 96)));
  });

  it('falls back to the stream when an open connection delivers nothing', () => {
    const world = moved();
    const before = world.carried();
    world.lanes.a.send(frameOf(40));
    equal(world.carried(), before + 1);
    // Nothing arrives anywhere meanwhile.
    for (let round = 0; round < 7; round++) world.lanes.a.care();
    settle(world);
    deepEqual(world.arrived.b.at(-1), 40);
    ok(world.lanes.a.wantsWire());
  });

  it('closes the link when the other side acknowledges frames that were never sent', () => {
    const world = moved();
    world.lanes.a.over(1);
    deepEqual(world.faults, [
      'the other side acknowledged 1 frames, which does not match the frames sent',
    ]);
  });
});
