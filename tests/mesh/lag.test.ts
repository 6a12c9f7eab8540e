// A peer on a machine that is short of processor time.

import { deepEqual, equal } from 'node:assert/strict';
import { createLag } from '../../mesh/lag.ts';
import { createFailureDetector } from '../../mesh/membership/failure-detector.ts';
import { LAN } from '../../mesh/timing.ts';
import { createSeededRandom } from '../../runtime/index.ts';

describe('the lag of a peer', () => {
  it('is none while timers are on time, grows with their delay up to a limit, and fades', () => {
    const lag = createLag();
    const after = (timers: number, lateMs: number): number => {
      for (let at = 0; at < timers; at++) lag.note(lateMs);
      return lag.steps();
    };
    deepEqual(
      [after(100, 2), after(1, 100), after(100, 50), after(100, 500), after(50, 0)],
      [0, 0, 3, 8, 1],
    );
    equal(after(50, 0), 0);
  });

  it('makes it wait longer for answers, however many it gets', () => {
    const firstWaitMs = (steps: number): number | undefined => {
      const detector = createFailureDetector(LAN, createSeededRandom(1), {
        helpersFor: () => [],
        lag: () => steps,
        isStarting: () => false,
      });
      detector.probe('a', 0);
      detector.ack(1, 'a');
      detector.probe('b', 0);
      return detector.nextWakeMs();
    };
    deepEqual([firstWaitMs(0), firstWaitMs(3)], [100, 400]);
  });
});
