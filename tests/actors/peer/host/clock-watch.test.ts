// A clock that is set while a peer runs.

import { deepEqual } from 'node:assert/strict';
import { watchClock } from '../../../../actors/peer/host/clock-watch.ts';
import { createSimulation } from '../../../runtime/simulator/simulation.ts';

describe('the wall clock of a machine', () => {
  it('is noticed when it is set, once, and not when it is corrected step by step', async () => {
    const simulation = createSimulation(1);
    const { clock } = simulation.peer('a');
    let setMs = 0;
    const jumps: number[] = [];
    const stop = watchClock({ ...clock, wallMs: () => clock.wallMs() + setMs }, (byMs) =>
      jumps.push(byMs),
    );
    for (let i = 0; i < 20; i++) {
      setMs += 500;
      await simulation.run({ untilMs: simulation.nowMs() + 5_000 });
    }
    deepEqual(jumps, []);
    setMs += 86_400_000;
    await simulation.run({ untilMs: simulation.nowMs() + 20_000 });
    setMs -= 3_600_000;
    await simulation.run({ untilMs: simulation.nowMs() + 20_000 });
    deepEqual(jumps, [86_400_000, -3_600_000]);
    stop();
    setMs = 0;
    await simulation.run({ untilMs: simulation.nowMs() + 20_000 });
    deepEqual(jumps.length, 2);
  });
});
