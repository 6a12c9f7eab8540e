import assert from 'node:assert/strict';
import {
  isOpenTo,
  knownImage,
  rememberImage,
} from '../../../../actors/objects/images/known-images.ts';
import { createMemoryStore } from '../memory-store.ts';

const IMAGE = 'registry.test/team/app:1';
const DIGEST = `sha256:${'a'.repeat(64)}`;

describe('what the zone remembers of a private image', () => {
  it('is open to the pull secrets of many namespaces, and written once for each', () => {
    const store = createMemoryStore();
    const secrets = Array.from({ length: 40 }, (_, index) => `secret-of-namespace-${index}/7`);
    for (const secret of secrets) {
      const transaction = rememberImage(store.view, IMAGE, DIGEST, [secret]);
      assert.ok(transaction);
      store.apply(transaction);
    }
    const known = knownImage(store.view, IMAGE)!;
    assert.ok(secrets.every((secret) => isOpenTo(known, secret)));
    assert.ok(!isOpenTo(known, undefined));
    for (const secret of secrets) {
      assert.equal(rememberImage(store.view, IMAGE, DIGEST, [secret]), undefined);
    }
  });
});

describe("the digests that an engine's own servers have resolved", () => {
  it('are recorded apart from those of the registry', () => {
    const store = createMemoryStore();
    const via = '0123456789abcdef';
    store.apply(rememberImage(store.view, IMAGE, DIGEST, [undefined], via)!);
    assert.equal(knownImage(store.view, IMAGE, via)?.digest, DIGEST);
    assert.equal(knownImage(store.view, IMAGE), undefined);
  });
});
