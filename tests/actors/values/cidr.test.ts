// Blocks of addresses hold what they should, and addresses are written in one way.

import assert from 'node:assert/strict';
import * as fc from 'fast-check';
import {
  cidrContains,
  formatAddress,
  formatCidr,
  parseAddress,
  parseCidr,
} from '../../../actors/values/cidr.ts';
import { specialIpProblems, withoutLeadingZeros } from '../../../actors/values/ip-addresses.ts';

describe('an address', () => {
  const cases: readonly (readonly [string, string])[] = [
    ['10.0.0.1', '10.0.0.1'],
    ['2001:DB8:0:0:0:0:0:1', '2001:db8::1'],
    ['::', '::'],
    ['0:0:0:0:0:0:0:1', '::1'],
    ['1:0:0:0:0:0:0:0', '1::'],
    ['1:0:2:0:0:3:4:5', '1:0:2::3:4:5'],
    ['1:0:0:2:0:0:3:4', '1::2:0:0:3:4'],
    ['1:2:0:4:5:6:7:8', '1:2:0:4:5:6:7:8'],
    ['20:0:0:0:0:0:0:10', '20::10'],
    ['::ffff:10.0.0.1', '::ffff:a00:1'],
  ];
  for (const [text, wanted] of cases) {
    it(`${text} is written ${wanted}`, () =>
      assert.equal(formatAddress(parseAddress(text)!), wanted));
  }

  it('is read back as it was written', async () => {
    await fc.assert(
      fc.property(fc.oneof(fc.ipV4(), fc.ipV6()), (text) => {
        const address = parseAddress(text)!;
        const written = formatAddress(address);
        assert.deepEqual(parseAddress(written)!.toByteArray(), address.toByteArray());
        assert.equal(formatAddress(parseAddress(written)!), written);
      }),
    );
  });
});

describe('a block', () => {
  const held: readonly (readonly [string, string, boolean])[] = [
    ['10.0.0.0/8', '10.1.0.0/16', true],
    ['10.0.0.0/8', '10.0.0.0/8', true],
    ['10.1.0.0/16', '10.0.0.0/8', false],
    ['10.0.0.0/8', '11.0.0.0/16', false],
    ['0.0.0.0/0', '255.0.0.0/8', true],
    ['::/0', '10.0.0.0/8', false],
    ['2001:db8::/32', '2001:db8:1::/48', true],
  ];
  for (const [outer, inner, wanted] of held) {
    it(`${outer} ${wanted ? 'holds' : 'does not hold'} ${inner}`, () =>
      assert.equal(cidrContains(parseCidr(outer)!, parseCidr(inner)!), wanted));
  }

  for (const text of ['10.0.0.0', '10.0.0.0/33', '10.0.0/8', '::/129', 'a/8', '/8']) {
    it(`is not ${text}`, () => assert.equal(parseCidr(text), undefined));
  }

  it('means the same with leading zeros, for all who use it', () => {
    assert.equal(formatCidr(parseCidr('010.0.0.0/08')!), '10.0.0.0/8');
    assert.equal(withoutLeadingZeros('010.00.0.1'), '10.0.0.1');
    assert.equal(withoutLeadingZeros('0:0:0::0'), '0:0:0::0');
    assert.equal(specialIpProblems('0127.0.0.1').length, 1);
  });

  it('is written without bits beyond its prefix', () =>
    assert.equal(formatCidr(parseCidr('10.1.2.3/8')!), '10.0.0.0/8'));
});
