// Which chains and sets count as changed by another program.

import assert from 'node:assert/strict';
import { tableCheck } from '../../../../../actors/node/routing/nftables/table-drift.ts';

const check = (elements: number): ReturnType<typeof tableCheck> =>
  tableCheck(
    'ip skein',
    new Map([
      ['chain pass', 3],
      ['set services', elements],
    ]),
  );

describe('drift of an nftables table', () => {
  it('names chains and sets of another size, and missing ones', () => {
    assert.deepEqual(check(2).read('chain pass 3\nset services 2\n77 90\n'), {
      drifted: [],
      checksum: '77 90',
    });
    assert.deepEqual(check(2).read('chain pass 1\n')?.drifted, ['chain pass', 'set services']);
  });

  it('is unknown when nft printed no table', () => {
    assert.equal(check(2).read('Error: No such file or directory'), undefined);
  });

  it('is checked every 30 s, and less often only if there is much to list', () => {
    assert.equal(check(2).intervalMs, 30_000);
    assert.equal(check(50_000).intervalMs, 30_000);
    assert.equal(tableCheck('ip skein', new Map([['chain pass', 50_000]])).intervalMs, 300_000);
  });

  it('leaves the elements of a large table out', () => {
    assert.match(check(50_000).command, /--terse/);
    assert.deepEqual(check(50_000).read('chain pass 3\nset services 0\n')?.drifted, []);
  });
});
