// One manifest in several encodings: every self-identifying encoding gives the same result, and the others give an
// error with a remedy.

import assert from 'node:assert/strict';
import { readYaml } from '../../../runtime/index.ts';

const TEXT = 'kind: ConfigMap\ndata:\n  city: Zürich\n  script: |\n    one\n    two\n';
const VALUE = { kind: 'ConfigMap', data: { city: 'Zürich', script: 'one\ntwo\n' } };

const utf16be = (text: string): Buffer => Buffer.from(text, 'utf16le').swap16();

describe('a manifest', () => {
  const saved: Readonly<Record<string, Uint8Array>> = {
    'in UTF-8': Buffer.from(TEXT),
    'in UTF-8 with a byte-order mark': Buffer.from(`\ufeff${TEXT}`),
    'in UTF-16, as PowerShell writes it': Buffer.from(`\ufeff${TEXT}`, 'utf16le'),
    'in UTF-16 with the high byte first': utf16be(`\ufeff${TEXT}`),
    'in UTF-16 without a mark': Buffer.from(TEXT, 'utf16le'),
    'in UTF-16 with the high byte first, without a mark': utf16be(TEXT),
    'with line ends of Windows': Buffer.from(TEXT.replaceAll('\n', '\r\n')),
    'with line ends of old Macs': Buffer.from(TEXT.replaceAll('\n', '\r')),
  };
  for (const [how, bytes] of Object.entries(saved)) {
    it(`${how} is read as it is meant`, () => {
      assert.deepEqual(readYaml(bytes), { ok: true, value: [VALUE] });
    });
  }

  it('in a code page is refused by its line, its byte and what to do', () => {
    const read = readYaml(Buffer.from(TEXT, 'latin1'));
    assert.match(
      read.ok ? '' : read.error.message,
      /^line 3 holds the byte 0xfc, .* save it as UTF-8$/,
    );
  });

  it('as JSON may be several objects, one after the other', () => {
    const read = readYaml('{"a": "}"}\n{"b": [1]} {"c": {}}');
    assert.deepEqual(read, { ok: true, value: [{ a: '}' }, { b: [1] }, { c: {} }] });
  });
});
