// Untrusted log text cannot affect a terminal, except for colours.

import assert from 'node:assert/strict';
import { shownLine, shownStream, shownText } from '../../../cli/output/shown-text.ts';

const KNOWN: readonly (readonly [string, string])[] = [
  ['\u001b[1;31mred\u001b[0m', '\u001b[1;31mred\u001b[0m'],
  ['\u001b]0;title\u0007', '␛]0;title␇'],
  ['\u001b[2J\u001b[H', '␛[2J␛[H'],
  ['a\tb\r\nc\rd', 'a\tb\r\nc␍d'],
  ['\u009b31m\u007f\u0000', '\\x9b31m␡␀'],
  ['Grüße 🪿', 'Grüße 🪿'],
];

describe('text of others on a terminal', () => {
  it('passes colours and shows other control characters as symbols', () => {
    for (const [written, shown] of KNOWN) assert.equal(shownText(written), shown);
    assert.equal(shownLine('\u001b[31mred'), '\u001b[31mred\u001b[0m');
  });

  it('is the same wherever it is cut into pieces', async () => {
    const bytes = Buffer.from(KNOWN.map(([written]) => written).join('|'));
    const shown = KNOWN.map(([, text]) => text).join('|');
    for (const size of [1, 2, 3, 7]) {
      const stream = shownStream();
      for (let at = 0; at < bytes.length; at += size) stream.write(bytes.subarray(at, at + size));
      stream.end();
      let text = '';
      for await (const piece of stream) text += String(piece);
      assert.equal(text, shown, `${size} bytes each`);
    }
  });
});
