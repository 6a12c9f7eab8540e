// The Secrets by which a machine gets at volumes.

import assert from 'node:assert/strict';
import { secretsOf } from '../../../../../actors/node/containers/volumes/volume-secrets.ts';
import { createStoredObjects } from '../stored-objects.ts';

describe('the Secret of a volume', () => {
  it('is not treated as empty while this peer cannot decrypt it', async () => {
    const objects = createStoredObjects();
    const closed = { metadata: { name: 'key' }, sealed: 'key.text' };
    await objects.put('Secret', closed);
    const told = secretsOf(objects.view, { name: 'key', namespace: 'default' });
    assert.equal(!told.ok && told.error.code, 'unavailable');
    objects.close();
  });
});
