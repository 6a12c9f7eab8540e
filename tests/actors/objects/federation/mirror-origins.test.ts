// Which version of the home zone's object a mirror shows.

import assert from 'node:assert/strict';
import { originKey, originOf } from '../../../../actors/objects/federation/mirror-origins.ts';
import { createMemoryStore } from '../memory-store.ts';

describe('the origin of a mirrored object', () => {
  it('is found by the key of the mirror, and unknown for other objects', async () => {
    const store = createMemoryStore();
    const copy = '/registry/services/shop/web';
    const success = [{ type: 'put', key: originKey(copy), value: '41' }] as const;
    await store.transact({ compare: [], success });
    assert.equal(originOf(store.view, copy), 41);
    assert.equal(originOf(store.view, '/registry/services/shop/other'), undefined);
  });
});
