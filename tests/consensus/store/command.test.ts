import assert from 'node:assert/strict';
import { encodeCommand, readAhead } from '../../../consensus/store/command.ts';

describe('a proposed command', () => {
  it('is refused before memory is reserved for the lists that it claims to have', () => {
    const nestedLists = Buffer.from('dd01000000'.repeat(100), 'hex');
    assert.throws(() => readAhead(nestedLists), { code: 'corrupt' });
  });

  it('retains no more memory than its own bytes', () => {
    const bytes = encodeCommand({ type: 'transaction', transaction: { compare: [], success: [] } });
    assert.equal(bytes.buffer.byteLength, bytes.length);
  });
});
