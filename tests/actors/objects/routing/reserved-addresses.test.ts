// What a machine knows to be taken in its networks.

import assert from 'node:assert/strict';
import { reservedIn } from '../../../../actors/objects/routing/reserved-addresses.ts';

describe('addresses that no Service can have', () => {
  it('are routers, and the first and last address of a subnet, except in pod networks and tiny subnets', () => {
    const used = [
      { network: '192.0.2.7/32', at: 'eth0' },
      { network: '192.0.2.0/24', at: 'eth0' },
      { network: '192.0.2.1/32', at: 'eth0', isRouter: true as const },
      { network: '198.51.100.4/31', at: 'eth1' },
      { network: '2001:db8::/64', at: 'eth0' },
      { network: '10.244.1.0/24', at: 'skein-mesh' },
    ];
    assert.deepEqual(reservedIn(used), ['192.0.2.0', '192.0.2.255', '192.0.2.1', '2001:db8::']);
  });
});
