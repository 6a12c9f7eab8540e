// The address ranges of a new zone: the defaults if they are free, others if not, and an error for impossible ones.

import assert from 'node:assert/strict';
import {
  chooseRanges,
  networkInRange,
  podRangeConflict,
  type RangeRequest,
} from '../../../../actors/objects/routing/range-choice.ts';
import { createSeededRandom } from '../../../../runtime/index.ts';

const on = (...networks: readonly string[]) => networks.map((network) => ({ network, at: 'eth0' }));
const choose = (desired: RangeRequest, ...used: readonly string[]) =>
  chooseRanges(desired, on(...used), createSeededRandom(1));

describe('the ranges of a new zone', () => {
  const chosen: readonly (readonly [string, readonly string[], string, string])[] = [
    ['nothing near', ['192.0.2.0/24'], '10.96.0.0/12', '10.244.0.0/16'],
    ['a server in the usual range', ['10.100.1.5/32'], '10.112.0.0/12', '10.244.0.0/16'],
    ['pods of others', ['10.244.0.0/16'], '10.96.0.0/12', '10.245.0.0/16'],
    ['all of 10.0.0.0/8 led elsewhere', ['10.0.0.0/8'], '172.20.0.0/16', '172.21.0.0/16'],
    [
      'all private networks led elsewhere',
      ['10.0.0.0/8', '172.16.0.0/12', '192.168.0.0/16'],
      '100.96.0.0/16',
      '100.97.0.0/16',
    ],
  ];
  for (const [what, used, services, pods] of chosen) {
    it(`are ${services} and ${pods} with ${what}`, () => {
      assert.deepEqual(choose({}, ...used), { services: [services], pods: [pods] });
    });
  }

  it('do not overlap when only one is given', () => {
    const named = choose({ services: ['10.240.0.0/12'] });
    assert.deepEqual(named, { services: ['10.240.0.0/12'], pods: ['10.239.0.0/16'] });
    assert.deepEqual(choose({ pods: ['10.96.0.0/16'] }).services, ['10.112.0.0/12']);
  });

  it('are unique local ranges for IPv6, beside IPv4 or alone', () => {
    const both = choose({ families: ['IPv4', 'IPv6'] });
    assert.equal(both.services[0], '10.96.0.0/12');
    assert.match(both.services[1]!, /^fd[\da-f]{2}:[\da-f:]+::\/108$/);
    assert.match(both.pods[1]!, /^fd[\da-f]{2}:[\da-f:]+::\/48$/);
    assert.equal(choose({ families: ['IPv6'] }).pods.length, 1);
    // One in sixteen begins with a zero somewhere.
    for (let seed = 0; seed < 200; seed++) {
      chooseRanges({ families: ['IPv6'] }, [], createSeededRandom(seed));
    }
  });

  const refused: readonly (readonly [RangeRequest, RegExp])[] = [
    [{ services: ['10.96.0.0'] }, /10\.96\.0\.0 is not a CIDR range/],
    [{ services: ['10.0.0.0/8'] }, /must have a prefix from \/12 to \/24/],
    [{ services: ['10.96.0.1/12'] }, /write 10\.96\.0\.0\/12/],
    [{ services: ['10.96.0.0/16', '10.97.0.0/16'] }, /one range, or one of each family/],
    [{ services: ['10.96.0.0/12'], pods: ['fd00::/48'] }, /same families/],
    [{ services: ['10.96.0.0/12'], families: ['IPv6'] }, /IPv6 was asked for/],
    [{ services: ['10.96.0.0/12'], pods: ['10.97.0.0/16'] }, / and .* overlap/],
    [
      { services: ['10.192.0.0/12'] },
      /--service-range 10\.192\.0\.0\/12 .* from 10\.200\.0\.0\/24 \(eth0\): .* such as 10\.96\.0\.0\/12/,
    ],
  ];
  for (const [desired, why] of refused) {
    it(`are not ${Object.values(desired).join(' with ')}`, () => {
      assert.throws(() => choose(desired, '10.200.0.0/24'), why);
    });
  }
});

describe('a machine that joins', () => {
  const inServices: readonly (readonly [string, boolean])[] = [
    ['10.97.0.0/16', true],
    ['10.96.0.0/12', true],
    ['10.111.255.255/32', true],
    ['10.112.0.0/16', false],
    // Most of it is still reached.
    ['10.0.0.0/8', false],
    ['192.0.2.0/24', false],
  ];
  for (const [network, isCutOff] of inServices) {
    it(`${isCutOff ? 'would be cut off from' : 'keeps'} ${network}`, () => {
      const met = networkInRange('10.96.0.0/12', on('192.0.2.1/32', network));
      assert.equal(met?.network, isCutOff ? network : undefined);
    });
  }

  it('may have pod interfaces in the pod range, but no other network', () => {
    const used = ['cni0', 'vethab12', 'skein-pods'].map((at) => ({ network: '10.244.1.0/24', at }));
    assert.equal(podRangeConflict(['10.244.0.0/16'], used), undefined);
    const trouble = podRangeConflict(['10.244.0.0/16'], [...used, ...on('10.244.7.0/24')]);
    assert.match(
      trouble ?? '',
      /^10\.244\.7\.0\/24 \(eth0\) overlaps the pod range 10\.244\.0\.0\/16/,
    );
  });
});
