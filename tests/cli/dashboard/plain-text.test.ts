// How a page shows program output.

import { equal } from 'node:assert/strict';
import { plainText } from '../../../cli/dashboard/plain-text.ts';

describe('text of programs', () => {
  it('loses its colours, and shows cursor and direction controls as visible symbols', () => {
    equal(plainText('\u001B[1;31mred\u001B[0m\ttab\nline'), 'red\ttab\nline');
    equal(plainText('\n[5m]'), '\n[5m]');
    equal(plainText('\u001B[2J\u0000\u007F'), '␛[2J␀␡');
    equal(plainText('gpj.\u202Eexe'), 'gpj.\uFFFDexe');
  });
});
