// The cache of parsed objects, weighed against V8's heap.

import assert from 'node:assert/strict';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import type { KindId, Stored } from '../../../../actors/kinds/kinds.ts';
import {
  createObjectCache,
  parsedObjectsWithin,
} from '../../../../actors/objects/store/object-cache.ts';

const MEMORY_BYTES = 40 * 1024 * 1024;
const SHARE_BYTES = MEMORY_BYTES / 8;

function usedHeapBytes(): number {
  setFlagsFromString('--expose-gc');
  (runInNewContext('gc') as () => void)();
  return process.memoryUsage().heapUsed;
}

describe('the cache of parsed objects', () => {
  for (const [shape, item, length] of [
    ['nested lists', [[]], 10_000],
    ['nested lists in a short text', [[]], 380],
    ['empty maps', {}, 10_000],
    ['numbers', 0, 30_000],
  ] as const) {
    it(`keeps to its share of the memory with ${shape}`, () => {
      const text = JSON.stringify({ list: Array.from({ length }, () => item) });
      const emptyBytes = usedHeapBytes();
      const cache = createObjectCache(parsedObjectsWithin(MEMORY_BYTES));
      const count = Math.ceil(2_000_000 / text.length);
      for (let serial = 1; serial <= count; serial++)
        cache.set(String(serial), 1, JSON.parse(text) as Stored<KindId>, text);
      const heldBytes = usedHeapBytes() - emptyBytes;
      assert.ok(heldBytes < 1.5 * SHARE_BYTES, `it holds ${heldBytes} bytes`);
      assert.ok(cache.get(String(count), 1) !== undefined);
    });
  }
});
