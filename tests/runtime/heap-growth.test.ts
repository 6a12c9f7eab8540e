// V8's young generation grows only with the heap, and less on a small machine.

import assert from 'node:assert/strict';
import { heapFlagsFor } from '../../runtime/heap-growth.ts';

const MB = 2 ** 20;
const V8_LIMIT_MB = 64;

/** The size at which the young generation stops growing. */
function youngMbAt(usedMb: number, machineMb: number): number {
  const mayGrow = (youngMb: number): boolean =>
    heapFlagsFor({
      usedBytes: usedMb * MB,
      youngBytes: youngMb * MB,
      machineBytes: machineMb * MB,
    }).endsWith('factor=2');
  return [1, 2, 4, 8, 16, 32].find((youngMb) => !mayGrow(youngMb)) ?? V8_LIMIT_MB;
}

describe('the young generation', () => {
  it('is small in a small zone, smaller on a small machine, and large in a large zone', () => {
    assert.deepEqual(
      [youngMbAt(60, 16_000), youngMbAt(60, 1_000), youngMbAt(1_000, 16_000)],
      [4, 1, 64],
    );
  });

  it('grows sooner with a large heap if the machine has room', () => {
    assert.deepEqual([youngMbAt(170, 16_000), youngMbAt(170, 4_000)], [64, 8]);
  });
});
