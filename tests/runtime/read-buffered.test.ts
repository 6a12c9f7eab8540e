// Taking all bytes that wait in a stream.

import assert from 'node:assert/strict';
import { Readable } from 'node:stream';
import { readBuffered } from '../../runtime/index.ts';

describe('the buffered bytes of a stream', () => {
  it('are read at once, however many chunks they came in', () => {
    const stream = new Readable({ read: () => undefined });
    for (const chunks of [['a'], ['b', 'c', 'd']]) {
      for (const chunk of chunks) stream.push(chunk);
      assert.equal(readBuffered(stream)?.toString(), chunks.join(''));
      assert.equal(readBuffered(stream), undefined);
    }
  });
});
