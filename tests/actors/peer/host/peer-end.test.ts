// A peer that ends stops its machine's pods only if its membership is over.

import { deepEqual } from 'node:assert/strict';
import { createPeerEnd } from '../../../../actors/peer/host/peer-end.ts';

describe('the end of a peer', () => {
  it('ends its pods after its removal, but not after a failure', async () => {
    const credentials = { current: () => ({ name: 'one' }), change: () => Promise.resolve() };
    const [failed, removed] = [
      createPeerEnd({ credentials } as never),
      createPeerEnd({ credentials } as never),
    ];
    failed.fail(new Error('the disk has failed'));
    await removed.endMembership(new Error('removed'));
    deepEqual([failed.isOver(), removed.isOver()], [false, true]);
  });
});
