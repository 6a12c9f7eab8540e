// Which network settings users may change, why the others are refused, and what a valid load balancer pool is.

import assert from 'node:assert/strict';
import { firstFreePoolAddress, isInPool } from '../../../../actors/objects/routing/address-pool.ts';
import { refuseChange } from '../../../../actors/objects/routing/network-change.ts';
import { FIRST_NETWORK } from '../../../../actors/objects/routing/zone-network.ts';
import type { ZoneNetwork } from '../../../../actors/objects/routing/zone-network.ts';

const held = {
  nodes: new Map([['10.244.3.0/24', 'peer-3']]),
  machines: new Map([
    ['192.0.2.7', 'peer-3'],
    ['172.16.0.9', 'peer-4'],
  ]),
  pool: new Map([['192.0.2.50', 'shop/web']]),
  services: ['10.112.0.0/16'],
};
const POOL = ['192.0.2.50-192.0.2.60'];

const refusal = (change: Partial<ZoneNetwork>): string | undefined =>
  refuseChange(FIRST_NETWORK, { ...FIRST_NETWORK, pool: POOL, ...change }, held);

describe('a change of the networks', () => {
  it('may change everything that is not in use', () => {
    const fine: readonly Partial<ZoneNetwork>[] = [
      { trustsLan: true, podPort: 8472, loadBalancers: 'others' },
      { pods: ['10.244.0.0/16', '10.245.0.0/16'] },
      { pods: ['10.244.2.0/23'] },
      { pool: ['192.0.2.48/28', '2001:db8::5'] },
    ];
    for (const change of fine) assert.equal(refusal(change), undefined);
  });

  const refused: readonly (readonly [Partial<ZoneNetwork>, RegExp])[] = [
    [{ services: ['10.112.0.0/12'] }, /10\.96\.0\.0\/12 cannot be changed, because/],
    [{ pods: ['10.245.0.0/16'] }, /10\.244\.3\.0\/24 belongs to peer-3/],
    [{ pods: ['10.244.0.0/16', '10.96.0.0/16'] }, / and .* overlap$/],
    [{ pods: ['10.244.0.0/16', '172.16.0.0/16'] }, /contains 172\.16\.0\.9, the address of peer-4/],
    [{ pods: ['10.244.0.0/16', '10.112.7.0/24'] }, /a ServiceCIDR uses 10\.112\.0\.0\/16/],
    [{ pool: ['192.0.2.0/24'] }, /contains 192\.0\.2\.7, the address of peer-3/],
    [{ podPort: 7_458 }, /7458 to 7460, but peers already use 7460/],
    [{ podPort: 7_479 }, /peers already use 7479/],
    [{ pods: [] }, /same families/],
    [{ pool: [] }, /192\.0\.2\.50 belongs to the Service shop\/web/],
    [{ pool: ['192.0.2.60-192.0.2.50'] }, /is not an address, a CIDR range or FIRST-LAST/],
    [{ pool: ['10.0.0.0/8'] }, /more than 65536 addresses/],
    [{ pool: [...POOL, '10.96.3.4'] }, /in 10\.96\.0\.0\/12, a range inside the cluster/],
  ];
  for (const [change, why] of refused) {
    it(`is refused for ${JSON.stringify(change)}`, () => assert.match(refusal(change) ?? '', why));
  }
});

describe('a pool of addresses', () => {
  const pool = ['192.0.2.50-192.0.2.51', '2001:db8::8/127', '192.0.2.9'];

  it('has single ones and ranges, and gives the first that is free', () => {
    const given: string[] = [];
    const next = (family: 'IPv4' | 'IPv6') => {
      const address = firstFreePoolAddress(pool, family, (one) => given.includes(one));
      if (address !== undefined) given.push(address);
      return address;
    };
    const asked = [next('IPv4'), next('IPv4'), next('IPv4'), next('IPv4'), next('IPv6')];
    assert.deepEqual(asked, ['192.0.2.50', '192.0.2.51', '192.0.2.9', undefined, '2001:db8::8']);
  });

  it('recognises the addresses that it contains', () => {
    const own = ['192.0.2.51', '2001:db8::9', '192.0.2.9', '192.0.2.52', '2001:db8::a', 'x'];
    assert.deepEqual(
      own.map((address) => isInPool(pool, address)),
      [true, true, true, false, false, false],
    );
  });
});
