// Checks that a count of operations grows at most linearly, or not at all, with the size of a zone.

import assert from 'node:assert/strict';

type Count = (size: number) => number | Promise<number>;

async function assertGrowth(count: Count, size: number, limit: number): Promise<void> {
  const [small, large] = [await count(size), await count(5 * size)];
  assert.ok(small > 0, 'nothing was counted');
  assert.ok(large <= limit * small, `${small} operations at ${size}, and ${large} at ${5 * size}`);
}

/** Five times the size may cost at most seven times as much. */
export const assertLinear = (count: Count, size: number): Promise<void> =>
  assertGrowth(count, size, 7);

/** Five times the size may cost at most twice as much. */
export const assertBounded = (count: Count, size: number): Promise<void> =>
  assertGrowth(count, size, 2);
