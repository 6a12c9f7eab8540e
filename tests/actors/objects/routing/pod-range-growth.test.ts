// Which pod ranges a growing zone adds.

import assert from 'node:assert/strict';
import {
  freeNodeRanges,
  unallocatedRanges,
} from '../../../../actors/objects/routing/node-ranges.ts';
import {
  growsPodRanges,
  networksToAvoid,
  nextPodRange,
} from '../../../../actors/objects/routing/pod-range-growth.ts';
import { doOverlap, rangeProblem } from '../../../../actors/objects/routing/range-rules.ts';
import { FIRST_NETWORK } from '../../../../actors/objects/routing/zone-network.ts';

describe('the growth of pod ranges', () => {
  for (const taken of [[], ['10.0.0.0/8'], ['172.16.0.0/12', '100.64.0.0/10', '10.240.0.0/12']]) {
    it(`reaches 5,000 machines that use ${taken.join(', ') || 'no other network'}`, () => {
      const pods = [...FIRST_NETWORK.pods];
      while (freeNodeRanges(pods, new Map()) < 5_000) {
        const range = nextPodRange({ ...FIRST_NETWORK, pods }, taken);
        assert.ok(range !== undefined && !taken.some((network) => doOverlap(range, network)));
        pods.push(range);
      }
      assert.equal(rangeProblem({ ...FIRST_NETWORK, pods }), undefined);
    });
  }

  it('is off for a range that an administrator may have chosen', () => {
    assert.ok(growsPodRanges(FIRST_NETWORK));
    assert.ok(!growsPodRanges({ ...FIRST_NETWORK, growsPods: false }));
    assert.ok(!growsPodRanges({ ...FIRST_NETWORK, pods: ['10.250.0.0/16'] }));
  });

  it('needs only a short list of the networks of a machine', () => {
    const used = [
      { network: '10.245.3.0/24', at: 'eth0' },
      { network: '10.245.3.7/32', at: 'eth0' },
      { network: '192.168.0.0/24', at: 'eth1' },
      { network: '10.244.1.0/24', at: 'skein-wire' },
    ];
    assert.deepEqual(networksToAvoid(used), ['10.245.0.0/16']);
  });

  it('leaves no node range unused, and finds the next one without a scan', () => {
    const pods = ['10.244.0.0/23', '10.9.0.0/23'];
    const held = new Map([
      ['10.244.1.0/24', 'a'],
      ['10.9.1.0/24', 'b'],
    ]);
    assert.deepEqual([...unallocatedRanges(pods, 'IPv4', held)], ['10.9.0.0/24', '10.244.0.0/24']);
  });
});
