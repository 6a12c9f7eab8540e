// A bounded cache forgets what was not used for long, by number or by size.

import assert from 'node:assert/strict';
import { createBoundedCache } from '../../../actors/values/bounded-cache.ts';

describe('a bounded cache', () => {
  it('keeps what is used and drops the rest', () => {
    const cache = createBoundedCache<number>(10);
    for (let at = 0; at < 100; at++) {
      cache.set(`${at}`, at);
      assert.equal(cache.get('0'), 0);
    }
    const kept = Array.from({ length: 100 }, (_, at) => at).filter(
      (at) => cache.get(`${at}`) !== undefined,
    );
    assert.ok(kept.length <= 10 && kept.includes(99), kept.join());
  });

  it('counts sizes if they are given, those of replaced values only once', () => {
    const cache = createBoundedCache<string>(100, (text) => text.length);
    cache.set('small', 'a');
    for (let turn = 0; turn < 1_000; turn++) cache.set('large', 'b'.repeat(40));
    assert.equal(cache.get('small'), 'a');
    cache.delete('large');
    assert.equal(cache.get('large'), undefined);
    for (const name of ['c', 'd', 'e', 'f']) cache.set(name, name.repeat(40));
    assert.equal(cache.get('c'), undefined);
    assert.equal(cache.get('f')?.length, 40);
  });
});
