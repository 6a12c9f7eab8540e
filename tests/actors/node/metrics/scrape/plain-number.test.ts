// The fast number parser gives exactly the same results as the standard one.

import assert from 'node:assert/strict';
import * as fc from 'fast-check';
import {
  endOfNumber,
  plainNumber,
} from '../../../../../actors/node/metrics/scrape/plain-number.ts';

describe('plain numbers', () => {
  it('are parsed exactly, or left to the standard parser', async () => {
    let read = 0;
    const judge = (text: string): void => {
      const value = plainNumber(`a ${text}\n`, 2);
      if (Number.isNaN(value)) return;
      read++;
      assert.ok(Object.is(value, Number(text)), text);
      assert.equal(endOfNumber(), 2 + text.length);
    };
    await fc.assert(
      fc.property(fc.double({ noNaN: true, noDefaultInfinity: true }), (value) =>
        judge(String(value)),
      ),
    );
    await fc.assert(
      fc.property(fc.integer(), fc.nat(9), (value, digits) => judge(String(value / 10 ** digits))),
    );
    await fc.assert(fc.property(fc.integer(), (value) => judge(value.toExponential())));
    assert.ok(read > 150, `${read} were read`);
    for (const text of ['', '-', '.', 'x', '1e', '+Inf', 'NaN']) {
      assert.ok(Number.isNaN(plainNumber(text, 0)), text);
    }
  });
});
