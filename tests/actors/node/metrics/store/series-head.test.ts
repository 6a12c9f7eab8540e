import assert from 'node:assert/strict';
import {
  createSeriesHead,
  layOut,
  openTable,
} from '../../../../../actors/node/metrics/store/series-head.ts';

describe('the newest samples of all series', () => {
  it('have capacity for fewer series if these have long labels', () => {
    const head = createSeriesHead();
    const table = openTable(head, 'web', [], true);
    const added = Array.from({ length: 10 }, (_, at) => `sent{to="${at}${'x'.repeat(1_000)}"}`);
    const values = Float64Array.from(added, () => 1);
    assert.equal(layOut(head, [{ table, values, added }], 10).refused, 4);
  });
});
