// Secrets are sealed in the log, and whoever reads objects does not notice.

import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { createObjects } from '../../../../actors/objects/store/object-store.ts';
import { newSecretKey } from '../../../../actors/objects/store/sealing/secret-cipher.ts';
import type { SecretKey } from '../../../../actors/objects/store/sealing/secret-cipher.ts';
import {
  createSealingStore,
  openedTransaction,
} from '../../../../actors/objects/store/sealing/sealing-store.ts';
import { ok } from '../../../../runtime/index.ts';
import { createMemoryStore } from '../memory-store.ts';

const AT = '/registry/secrets/web/door';
const encoded = (text: string): string => Buffer.from(text).toString('base64');
const secret = (text: string) => ({
  metadata: {
    name: 'door',
    namespace: 'web',
    uid: 'u',
    labels: { app: 'web' },
    annotations: { 'kubectl.kubernetes.io/last-applied-configuration': encoded(text) },
  },
  type: 'Opaque',
  data: { code: encoded(text) },
});

function world() {
  const memory = createMemoryStore();
  const held = new Map<string, SecretKey>();
  const key = newSecretKey('one');
  held.set(key.id, key);
  const keys = {
    find: (id: string) => held.get(id),
    newest: () => Promise.resolve(ok(key)),
  };
  const objects = createObjects(createSealingStore(memory, keys));
  return { memory, held, key, keys, objects };
}

describe('a Secret in the log', () => {
  it('shows its name and labels, and nothing that is secret', async () => {
    const { memory, objects } = world();
    const written = await objects.write([
      { type: 'create', kind: 'Secret', object: secret('open sesame') },
    ]);
    assert.ok(written.ok);
    const stored = memory.view.get(AT)!.value;
    assert.ok(!stored.includes(encoded('open sesame')));
    assert.match(stored, /"labels":{"app":"web"}/);
    const found = objects.view.get('Secret', 'web', 'door');
    assert.deepEqual(found?.data, { code: encoded('open sesame') });
    assert.equal(Object.keys(found.metadata?.annotations ?? {}).length, 1);
    assert.deepEqual(objects.view.list('Secret'), [found]);
  });

  it('is checked by the write guard in plaintext', async () => {
    const { memory, objects, keys } = world();
    await objects.write([{ type: 'create', kind: 'Secret', object: secret('a') }]);
    const [proposed] = memory.proposed;
    const [put] = openedTransaction(proposed!, keys).success;
    assert.ok(put?.type === 'put' && put.value.includes(encoded('a')));
  });

  it('of the largest size still fits into the log', async () => {
    const { memory, objects } = world();
    const object = { ...secret(''), data: { all: randomBytes(1024 * 1024).toString('base64') } };
    await objects.write([{ type: 'create', kind: 'Secret', object }]);
    assert.ok(memory.view.get(AT)!.value.length < 1.5 * 1024 * 1024);
    assert.deepEqual(objects.view.get('Secret', 'web', 'door')?.data, object.data);
  });

  it('cannot be decrypted under another name', async () => {
    const { memory, objects } = world();
    await objects.write([{ type: 'create', kind: 'Secret', object: secret('a') }]);
    const { value } = memory.view.get(AT)!;
    const key = '/registry/secrets/web/window';
    assert.throws(() => {
      memory.apply({ compare: [], success: [{ type: 'put', key, value }] });
      objects.view.get('Secret', 'web', 'window');
    });
  });

  it('is unreadable for a peer without the key, which cannot corrupt it either', async () => {
    const { held, key, objects, memory, keys } = world();
    await objects.write([{ type: 'create', kind: 'Secret', object: secret('a') }]);
    held.clear();
    const others = createObjects(createSealingStore(memory, keys));
    const closed = others.view.get('Secret', 'web', 'door')!;
    assert.equal(closed.data, undefined);
    assert.deepEqual(closed.metadata?.labels, { app: 'web' });
    const written = await others.write([{ type: 'update', kind: 'Secret', object: closed }]);
    assert.equal(!written.ok && written.error.code, 'unavailable');
    held.set(key.id, key);
    assert.deepEqual(others.view.get('Secret', 'web', 'door')?.data, { code: encoded('a') });
  });
});
