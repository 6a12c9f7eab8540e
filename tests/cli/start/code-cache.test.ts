// Which V8 code cache is used at start-up.

import { deepEqual, equal } from 'node:assert/strict';
import { cacheOf, codeIn } from '../../../cli/start/code-cache.ts';

const origin = { node: 'v20.19.0 x64', source: Buffer.from('one + other') };
const code = Buffer.from('what V8 made of it');
const cache = cacheOf(origin, code);

describe('the cache of compiled code', () => {
  it('gives the code back to the Node and for the text that it was made of', () => {
    deepEqual(codeIn(cache, origin), code);
  });

  it('gives nothing to another Node, nor for another text of the same length', () => {
    equal(codeIn(cache, { ...origin, node: 'v20.19.1 x64' }), undefined);
    equal(codeIn(cache, { ...origin, source: Buffer.from('one - other') }), undefined);
  });

  it('gives nothing if any byte is changed, or if it is cut off anywhere', () => {
    for (let at = 0; at < cache.length; at++) {
      const changed = Buffer.from(cache);
      changed[at]! ^= 1;
      equal(codeIn(changed, origin), undefined, `byte ${at} is changed`);
      equal(codeIn(cache.subarray(0, at), origin), undefined, `${at} bytes are left`);
    }
  });
});
