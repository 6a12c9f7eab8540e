// A burst is limited by count and by bytes, and shrinks after plans that were too large.

import assert from 'node:assert/strict';
import { burstSize, HALVINGS_LIMIT, takeBurst } from '../../../../actors/zone/duties/plan-size.ts';

const objects = (count: number, bytes = 0): readonly { at: number }[] =>
  Array.from({ length: count }, (_, at) => ({ at, text: 'x'.repeat(bytes) }));

describe('duties/plan-size', () => {
  it('takes as many objects as fit, and at least one', () => {
    assert.equal(takeBurst(objects(200), 100).length, 100);
    assert.equal(takeBurst(objects(200, 100_000), 100).length, 5);
    assert.equal(takeBurst(objects(2, 1_000_000), 100).length, 1);
    assert.equal(burstSize(objects(1, 100_000)[0]!, 100, {}), 5);
  });

  it('halves the burst after each plan that was too large', () => {
    const sizes = [1, 2, 7, 32].map((tooLarge) => burstSize({}, 100, { tooLarge }));
    assert.deepEqual(sizes, [50, 25, 1, 1]);
  });

  it('gives each object a turn once single objects are too large', () => {
    const taken = [0, 1, 2, 3].flatMap((more) =>
      takeBurst(objects(3), 100, { tooLarge: HALVINGS_LIMIT + more }).map(({ at }) => at),
    );
    assert.deepEqual(taken, [0, 1, 2, 0]);
  });
});
