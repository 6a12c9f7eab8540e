// When two values of JSON are the same.

import assert from 'node:assert/strict';
import * as fc from 'fast-check';
import { canonicalJson, sameJson } from '../../../../actors/kinds/values/canonical-json.ts';

describe('two values of JSON', () => {
  it('are the same exactly when their texts with sorted keys are', async () => {
    const key = fc.constantFrom('a', 'b', 'c');
    const { value } = fc.letrec((tie) => ({
      value: fc.oneof(
        { depthSize: 'small' },
        fc.constantFrom(undefined, null, 0, 1, '', '1', true),
        fc.dictionary(key, tie('value'), { maxKeys: 3 }),
        fc.array(fc.oneof(fc.constantFrom(null, 0, 1), fc.dictionary(key, tie('value'))), {
          maxLength: 3,
        }),
      ),
    }));
    await fc.assert(
      fc.property(value, value, (a, b) => {
        assert.equal(sameJson(a, b), canonicalJson(a) === canonicalJson(b));
        const copy: unknown = structuredClone(a);
        assert.equal(sameJson(a, copy), true);
      }),
      { numRuns: 2_000 },
    );
  });

  it('differ if only one has a key that every object inherits', () => {
    for (const text of ['{"constructor":"a"}', '{"__proto__":{}}']) {
      assert.equal(sameJson({}, JSON.parse(text)), false);
      assert.equal(sameJson(JSON.parse(text), {}), false);
    }
  });
});
