// The work of a write grows linearly with the length of each list in each built-in kind.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { Worker } from 'node:worker_threads';
import type { ListCostReport } from './list-cost-worker.ts';

describe('the work of a write', function () {
  this.timeout(600_000);

  it('is linear in the length of every list', async () => {
    const worker = new Worker(new URL('list-cost-worker.js', import.meta.url));
    const [{ lists, quadratic }] = (await once(worker, 'message')) as [ListCostReport];
    await worker.terminate();
    assert.ok(lists > 200, `only ${lists} lists were found`);
    assert.deepEqual(quadratic, []);
  });
});
