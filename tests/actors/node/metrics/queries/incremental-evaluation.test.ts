// A long range query with many steps is evaluated over many event loop turns, with the same result.

import assert from 'node:assert/strict';
import { evaluateIncrementally } from '../../../../../actors/node/metrics/queries/incremental-evaluation.ts';
import { answerLeaf } from '../../../../../actors/promql/leaf-answer.ts';
import type { Leaf } from '../../../../../actors/promql/leaf.ts';
import { QueryBudget } from '../../../../../actors/promql/query-budget.ts';
import { series } from '../../../promql/memory-source.ts';

describe('the incremental evaluation of a leaf', () => {
  const samples = Array.from({ length: 4_000 }, (_, at) => [at * 30, at % 17] as const);
  const stored = [series({ pod: 'a' }, samples), series({ pod: 'b' }, samples.slice(0, 100))];
  const steps = { startMs: 60_000_000, endMs: 120_000_000, stepMs: 60_000 };

  for (const [apply, numbers] of [
    ['avg_over_time', []],
    ['quantile_over_time', [0.9]],
    ['last_over_time', []],
  ] as const) {
    it(`gives the result of ${apply}, and yields in between`, async () => {
      let pauses = 0;
      const counting = new QueryBudget({ rest: () => void pauses++ });
      const leaf: Leaf = { matchers: [], apply, rangeMs: 60_000_000, numbers };
      const answers = await evaluateIncrementally(leaf, steps, stored, counting);
      assert.deepEqual(answers, answerLeaf(leaf, steps, stored));
      assert.ok(pauses >= 5, `${pauses} pauses`);
    });
  }
});
