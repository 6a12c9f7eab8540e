// What counts as a hang of the main thread, and what does not.

import assert from 'node:assert/strict';
import {
  HANG_LIMITS,
  hangOf,
  nextStall,
  type Stall,
  type ThreadSample,
} from '../../../../../actors/peer/host/watchdog/hang-detection.ts';

const MIB = 2 ** 20;

/** The number of the sample at which a hang is found; undefined if there is none. */
function findHang(samples: number, at: (n: number) => Partial<ThreadSample>): number | undefined {
  let stall: Stall | undefined;
  for (let n = 0; n < samples; n++) {
    const usual = { heartbeats: 0, cpuMs: 0, isRunnable: true, memoryBytes: 100 * MIB };
    stall = nextStall(stall, { ...usual, ...at(n) });
    if (hangOf(stall, HANG_LIMITS) !== undefined) return n;
  }
  return undefined;
}

describe('a hang', () => {
  it('is an endless loop, also one that allocates or gets little CPU', () => {
    assert.equal(
      findHang(100, (n) => ({ cpuMs: n * 2_000 })),
      6,
    );
    assert.equal(
      findHang(100, (n) => ({ cpuMs: n * 2_000, memoryBytes: (n + 1) * 100 * MIB })),
      6,
    );
    assert.equal(
      findHang(1_000, (n) => ({ cpuMs: n * 100 })),
      120,
    );
  });

  it('is a system call that does not return', () => {
    assert.equal(
      findHang(100, () => ({ isRunnable: false })),
      HANG_LIMITS.blockedSamples,
    );
  });

  it('is not a busy or an idle thread whose event loop turns', () => {
    assert.equal(
      findHang(100, (n) => ({ heartbeats: n, cpuMs: n * 2_000 })),
      undefined,
    );
    assert.equal(
      findHang(100, (n) => ({ heartbeats: n, isRunnable: false })),
      undefined,
    );
  });

  it('is not a thread that waits for a CPU, or makes slow progress through swapped memory', () => {
    assert.equal(
      findHang(10_000, () => ({})),
      undefined,
    );
    const swapping = (n: number): Partial<ThreadSample> => ({
      isRunnable: false,
      cpuMs: 10 * Math.floor(n / 5),
    });
    assert.equal(findHang(1_000, swapping), undefined);
  });

  it('is not a turn of 40 s over a state of 2 GiB', () => {
    assert.equal(
      findHang(21, (n) => ({ cpuMs: n * 2_000, memoryBytes: 2_048 * MIB })),
      undefined,
    );
  });
});
