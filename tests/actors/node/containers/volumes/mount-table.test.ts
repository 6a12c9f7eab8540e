// The mount table is read off the peer's main thread, and only once for concurrent callers.

import assert from 'node:assert/strict';
import { readMounts } from '../../../../../actors/node/containers/volumes/disk/mount-table.ts';

describe('the table of mounts', () => {
  it('is read once for concurrent callers, and again for callers that arrive after the read has begun', async () => {
    // A read of an earlier test may be under way.
    await readMounts();
    const together = [readMounts(), readMounts()];
    await new Promise(setImmediate);
    const [one, other, later] = await Promise.all([...together, readMounts()]);
    assert.equal(one, other);
    assert.notEqual(later, one);
  });
});
