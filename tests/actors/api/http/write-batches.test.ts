// Writes that arrive in one turn of the event loop start together.

import assert from 'node:assert/strict';
import { createWriteBatches } from '../../../../actors/api/http/write-batches.ts';
import { createSystemClock } from '../../../../runtime/index.ts';

describe('batches of writes', () => {
  it('take the writes of one turn through each stage together, in their order', async () => {
    const nextBatch = createWriteBatches(createSystemClock());
    const steps: string[] = [];
    const write = async (name: string): Promise<void> => {
      await nextBatch();
      steps.push(`${name} is decoded`);
      await Promise.resolve();
      steps.push(`${name} is validated`);
    };
    await Promise.all([write('a'), write('b')]);
    assert.deepEqual(steps, ['a is decoded', 'b is decoded', 'a is validated', 'b is validated']);
  });

  it('take no further write once they have started, so that other work gets its turn', async () => {
    const nextBatch = createWriteBatches(createSystemClock());
    const steps: string[] = [];
    await nextBatch();
    setImmediate(() => steps.push('other work'));
    await nextBatch();
    assert.deepEqual(steps, ['other work']);
  });
});
