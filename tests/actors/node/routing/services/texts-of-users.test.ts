// Addresses and ranges as users write them. If the kernel rejects one of them, it rejects all rules.

import assert from 'node:assert/strict';
import { routesOf } from '../../../../../actors/node/routing/route-table.ts';
import { hostPortFrontends } from '../../../../../actors/node/routing/services/local-pods.ts';
import { directAddress } from '../../../../../actors/node/routing/services/frontends.ts';
import type { Stored } from '../../../../../actors/kinds/kinds.ts';
import { asStored } from '../../../../stored-objects.ts';

const outlook = {
  node: 'n',
  isReachable: () => true,
  isDoubted: () => false,
  isDirect: () => true,
};

const routeOf = (service: object, slice: object = { endpoints: [] }) => {
  const spec = { clusterIP: '10.96.0.9', ports: [{ name: 'http', port: 80 }] };
  const stored = asStored({ metadata: { name: 'web', namespace: 'default' }, spec, ...service });
  const ports = [{ name: 'http', port: 8080 }];
  const [route] = routesOf(
    stored,
    [{ ports, ...slice } as unknown as Stored<'EndpointSlice'>],
    outlook,
  );
  return route!;
};

describe('user input in nftables rules', () => {
  it('gives each address of a Service one spelling, and no range twice', () => {
    const { clusterIPs, outside } = routeOf({
      spec: {
        clusterIPs: ['FD00:0::9'],
        externalIPs: ['2001:0DB8:0::1', '2001:db8::1', '192.000.2.1'],
        loadBalancerSourceRanges: ['10.0.0.1/8', ' 10.1.0.0/16', '10.0.0.0/8', '2001:DB8::/32'],
        ports: [{ name: 'http', port: 80 }],
      },
      status: { loadBalancer: { ingress: [{ ip: 'nowhere; flush ruleset' }, { ip: 'FD00::7' }] } },
    });
    assert.deepEqual(clusterIPs, ['fd00::9']);
    assert.deepEqual(outside.addresses, ['2001:db8::1', '192.0.2.1']);
    assert.deepEqual(outside.sources, ['10.0.0.0/8', '2001:db8::/32']);
    assert.deepEqual(outside.balancers, ['fd00::7']);
  });

  it('leaves hostnames to the userspace proxy, unchanged', () => {
    const targetRef = { uid: 'p' };
    const { endpoints } = routeOf(
      {},
      {
        addressType: 'FQDN',
        endpoints: [
          { addresses: ['db-01.example.com'] },
          { addresses: ['a.example.com'], nodeName: 'n', targetRef },
        ],
      },
    );
    assert.deepEqual(endpoints[0], { address: 'db-01.example.com', port: 8080 });
    assert.deepEqual(
      endpoints.map((endpoint) => directAddress(endpoint, 'ip')),
      [undefined, undefined],
    );
  });

  it('claims no host port if its address or that of the pod is invalid', () => {
    const addressesOf = (hostIP: string, podIP = '10.244.0.1'): readonly string[] => {
      const containers = [{ name: 'a', ports: [{ hostPort: 80, hostIP, containerPort: 80 }] }];
      const pod = { metadata: { uid: 'p' }, spec: { containers }, status: { podIP } };
      return hostPortFrontends(pod as unknown as Stored<'Pod'>, ['192.0.2.1']).map(
        ({ address }) => address,
      );
    };
    assert.deepEqual(
      ['', '0.0.0.0', '::', '0::0'].flatMap((any) => addressesOf(any)),
      [...Array<string>(4).fill('192.0.2.1')],
    );
    assert.deepEqual(addressesOf('192.0.2.007'), ['192.0.2.7']);
    assert.deepEqual(addressesOf('192.0.2.7 . tcp . 80 : drop }; flush ruleset'), []);
    assert.deepEqual(addressesOf('', '10.244.0.1; reboot'), []);
  });
});
