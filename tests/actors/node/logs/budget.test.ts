// Which logs are deleted first: those of the workload that uses the most space or files.

import assert from 'node:assert/strict';
import { beyondBudget, largestNamespaces } from '../../../../actors/node/logs/budget.ts';
import type { StoredSegment } from '../../../../actors/node/logs/budget.ts';

const piece = (
  holder: string,
  endedMs: number,
  bytes: number,
  namespace = 'shop',
): StoredSegment => ({
  namespace,
  path: `${holder}-${endedMs}`,
  holder,
  endedMs,
  bytes,
});

describe('the budget of an archive of logs', () => {
  const large = [1, 2].map((endedMs) => piece('large', endedMs, 1_000));
  const many = [3, 4, 5, 6, 7].map((endedMs) => piece('many', endedMs, 1));

  const gone = (budgetBytes: number, filesLimit?: number): readonly string[] =>
    beyondBudget([...many, ...large], budgetBytes, filesLimit).map(({ path }) => path);

  it('deletes the oldest logs of the workload that uses the most disk', () => {
    assert.deepEqual(gone(2_005), []);
    assert.deepEqual(gone(2_004), ['large-1']);
  });

  it('deletes the oldest logs of the workload with the most files, if there are too many', () => {
    assert.deepEqual(gone(Infinity, 5), ['many-3', 'many-4']);
    assert.deepEqual(gone(2_004, 5), ['large-1', 'many-3']);
  });

  it('deletes from the largest namespace, however many workloads it has', () => {
    const spread = Array.from({ length: 90 }, (_, at) => piece(`job${at}`, 10 + at, 100, 'batch'));
    const all = [...spread, ...large];
    const namespaces = (budgetBytes: number): readonly string[] =>
      beyondBudget(all, budgetBytes).map(({ namespace }) => namespace);
    assert.deepEqual(namespaces(11_000), []);
    assert.deepEqual(namespaces(4_100), Array(69).fill('batch'));
    assert.deepEqual(
      namespaces(2_000).filter((one) => one === 'shop'),
      ['shop'],
    );
    assert.deepEqual(largestNamespaces(all), [
      { namespace: 'batch', bytes: 9_000 },
      { namespace: 'shop', bytes: 2_000 },
    ]);
  });
});
