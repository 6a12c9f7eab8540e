// Every fuzz target handles its starting inputs and the fuzzer's findings, whole and cut off at any byte.

import assert from 'node:assert/strict';
import { FUZZ_TARGETS } from './targets.ts';

describe('fuzz targets', () => {
  for (const [name, { run, inputs }] of Object.entries(FUZZ_TARGETS)) {
    it(`${name} refuses only in its documented way`, () => {
      for (const input of inputs().map((one) => Buffer.from(one))) {
        for (let length = 0; length <= input.length; length++) {
          const part = input.subarray(0, length);
          assert.doesNotThrow(() => run(part), JSON.stringify(part.toString('latin1')));
        }
      }
    });
  }
});
