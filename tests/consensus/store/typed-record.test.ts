// Typed records: what they accept, and what a rewrite keeps.

import assert from 'node:assert/strict';
import { z } from 'zod';
import { defineRecord, defineRecords } from '../../../consensus/index.ts';
import { createMemoryStore, type MemoryStore } from '../../actors/objects/memory-store.ts';

const schema = z.object({ count: z.number(), note: z.string().optional() });
const record = defineRecord('/r/one', schema);

function storeWith(values: Readonly<Record<string, string>>): MemoryStore {
  const store = createMemoryStore();
  const success = Object.entries(values).map(
    ([key, value]) => ({ type: 'put', key, value }) as const,
  );
  store.apply({ compare: [], success });
  return store;
}

describe('a typed record', () => {
  it('reads the stored JSON with its order and its unknown fields, and parses it once', () => {
    const text = '{"later":{"a":1},"note":"n","count":1}';
    const { view } = storeWith({ '/r/one': text });
    assert.equal(record.put(record.read(view)!).value, text);
    assert.equal(record.read(view), record.read(view));
  });

  it('keeps unknown fields in a rewrite, but not known ones that are left out', () => {
    const store = storeWith({ '/r/one': '{"count":1,"note":"n","later":true}' });
    store.apply(record.swap(store.view, { count: 2 }));
    assert.equal(store.view.get('/r/one')?.value, '{"count":2,"later":true}');
    assert.deepEqual(record.update(store.view, { count: 2 }), []);
  });

  it('swaps only while the record is as it was read, present or not', async () => {
    const store = storeWith({});
    const succeeds = async (swaps: readonly ReturnType<typeof record.swap>[]): Promise<boolean[]> =>
      (await Promise.all(swaps.map((swap) => store.transact(swap)))).map(
        (one) => one.ok && one.value.succeeded,
      );
    const creations = [1, 2].map((count) => record.swap(store.view, { count }));
    assert.deepEqual(await succeeds(creations), [true, false]);
    const changes = [undefined, { count: 3 }].map((value) => record.swap(store.view, value));
    assert.deepEqual(await succeeds(changes), [true, false]);
    assert.equal(record.read(store.view), undefined);
  });

  it('names the key and the field of an invalid value', () => {
    const { view } = storeWith({ '/r/one': '{"count":"1"}', '/r/two': '{' });
    const corrupt = { code: 'corrupt', details: { key: '/r/one' }, message: /value\.count/ };
    assert.throws(() => record.read(view), corrupt);
    assert.throws(() => defineRecord('/r/two', schema).read(view), { code: 'corrupt' });
    assert.equal(record.parse('null'), undefined);
  });

  it('accepts the null that JSON writes for an infinite number', () => {
    const { view } = storeWith({ '/r/one': record.put({ count: Infinity }).value });
    assert.deepEqual(record.read(view), { count: null });
  });

  it('leaves out invalid values of others when it is told to', () => {
    const { view } = storeWith({
      '/r/a/1': '{"count":1}',
      '/r/a/2': '[]',
      '/r/b/1': '{"count":3}',
    });
    const records = defineRecords('/r/', schema, { ifInvalid: 'absent' });
    assert.deepEqual([...records.list(view, 'a/')], [['1', { count: 1 }]]);
    assert.equal(records.at('a/2').read(view), undefined);
  });

  it('reports changes of its own key only', () => {
    const store = storeWith({});
    let changes = 0;
    const stop = record.watch(store, () => (changes += 1));
    const neighbour = defineRecord('/r/one-more', schema);
    for (const one of [record, neighbour]) store.apply(one.swap(store.view, { count: 1 }));
    stop();
    store.apply(record.swap(store.view, undefined));
    assert.equal(changes, 1);
  });
});
