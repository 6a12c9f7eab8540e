// What an extension API server reads before it starts: whom it may trust to identify the user.

import assert from 'node:assert/strict';
import { createObjects } from '../../../../actors/objects/store/object-store.ts';
import { extensionAccess } from '../../../../actors/zone/replication/access/extension-access.ts';
import { createSeededRandom } from '../../../../runtime/index.ts';
import { createMemoryStore } from '../../objects/memory-store.ts';

describe('the access of API servers', () => {
  it('follows from both authorities, once they are there', async () => {
    const objects = createObjects(createMemoryStore());
    let authority = 'one';
    const controller = extensionAccess(() => authority);
    const random = createSeededRandom(1);
    const run = async (): Promise<number> => {
      let count = 0;
      for (const key of controller.allKeys(objects.view)) {
        const { writes } = controller.reconcile(objects.view, key, { nowMs: 0, random });
        count += writes.length;
        assert.ok((await objects.write(writes)).ok);
      }
      return count;
    };
    const found = () =>
      objects.view.get('ConfigMap', 'kube-system', 'extension-apiserver-authentication')?.data;
    // The right to read it does not wait for its content.
    assert.equal(await run(), 2);
    const data = { 'ca.crt': Buffer.from('proxies').toString('base64') };
    const metadata = { namespace: 'kube-system', name: 'front-proxy-client', uid: 's' };
    const secret = { type: 'create', kind: 'Secret', object: { metadata, data } } as const;
    assert.ok((await objects.write([secret])).ok);
    assert.equal(await run(), 1);
    assert.deepEqual(found(), {
      'client-ca-file': 'one',
      'requestheader-client-ca-file': 'proxies',
      'requestheader-allowed-names': '["front-proxy-client"]',
      'requestheader-username-headers': '["X-Remote-User"]',
      'requestheader-uid-headers': '["X-Remote-Uid"]',
      'requestheader-group-headers': '["X-Remote-Group"]',
      'requestheader-extra-headers-prefix': '["X-Remote-Extra-"]',
    });
    authority = 'two';
    assert.equal(await run(), 1);
    assert.equal(found()?.['client-ca-file'], 'two');
    assert.equal(await run(), 0);
  });
});
