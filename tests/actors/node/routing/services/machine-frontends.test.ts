// At which of a machine's addresses node ports and load balancers answer.

import assert from 'node:assert/strict';
import type { Stored } from '../../../../../actors/kinds/kinds.ts';
import { engineConfiguration } from '../../../../../actors/node/routing/pod-network/cni-configuration.ts';
import { socketsOf } from '../../../../../actors/node/routing/proxy-sockets.ts';
import { routesOf } from '../../../../../actors/node/routing/route-table.ts';
import {
  onMachine,
  publishingSource,
  servedAddresses,
} from '../../../../../actors/node/routing/services/machine-frontends.ts';
import { preferPublic } from '../../../../../actors/objects/global-dns/public-addresses.ts';
import { DETECTED_KEY } from '../../../../../actors/objects/routing/machine-ports.ts';
import { fixedAddress } from '../../../../../actors/objects/routing/own-addresses.ts';
import { networkKey } from '../../../../../actors/objects/routing/zone-network.ts';
import { createMemoryStore } from '../../../objects/memory-store.ts';
import { someRoute } from '../some-route.ts';

const nodeWith = (internal: string, ...outer: readonly string[]): Stored<'Node'> =>
  ({
    status: {
      addresses: [
        { type: 'InternalIP', address: internal },
        ...outer.map((address) => ({ type: 'ExternalIP', address })),
      ],
    },
  }) as Stored<'Node'>;

describe('the node ports of a machine', () => {
  const own = {
    internal: '10.0.0.2',
    all: ['10.0.0.2', '203.0.113.2', '172.31.0.2'],
    defaults: ['172.31.0.2'],
    detectedPublic: [],
  };

  it('are closed at a public address that its Node does not have', () => {
    assert.deepEqual(servedAddresses(own, nodeWith('10.0.0.2')), ['10.0.0.2']);
  });

  it('answer at the public address, and where NAT delivers its packets', () => {
    assert.deepEqual(servedAddresses(own, nodeWith('10.0.0.2', '203.0.113.2')), [
      '10.0.0.2',
      '203.0.113.2',
    ]);
    assert.deepEqual(servedAddresses(own, nodeWith('10.0.0.2', '198.51.100.2')), [
      '10.0.0.2',
      '198.51.100.2',
      '172.31.0.2',
    ]);
  });

  it('answer at floating addresses once the zone says so, but not at those of the pool', async () => {
    const store = createMemoryStore();
    const reachable = ['10.0.0.2', '10.0.0.100', '10.0.0.200'];
    const source = publishingSource(
      { ...fixedAddress(''), current: () => ({ ...own, reachable }) },
      store,
    );
    const node = nodeWith('10.0.0.2');
    const listening = (protocol: 'TCP' | 'UDP'): readonly string[] => {
      const route = onMachine(
        { ...someRoute(), protocol, nodePort: 30_080 },
        source.current(),
        node,
        [],
      );
      return socketsOf(route, { frontAddress: '127.0.0.1', hasClusterAddresses: false }, false)
        .filter(({ port }) => port === 30_080)
        .map(({ host }) => host);
    };
    const everywhere = (): readonly (readonly string[])[] => [
      servedAddresses(source.current(), node),
      listening('TCP'),
      listening('UDP'),
    ];
    for (const addresses of everywhere()) assert.deepEqual(addresses, ['10.0.0.2']);
    const changed = new Promise<void>((resolve) => source.watch(resolve));
    const value = JSON.stringify({ publishOn: 'all', pool: ['10.0.0.200'] });
    store.apply({ compare: [], success: [{ type: 'put', key: networkKey, value }] });
    await changed;
    for (const addresses of everywhere()) assert.deepEqual(addresses, ['10.0.0.2', '10.0.0.100']);
  });

  it('of an IPv4 Service are proxied for IPv6 only if clients have no IPv4 address to use', () => {
    const service = {
      metadata: { namespace: 'shop', name: 'web' },
      spec: { clusterIP: '10.96.0.9', ports: [{ port: 80, nodePort: 30_080 }] },
    } as Stored<'Service'>;
    const [route] = routesOf(service, [], {
      node: 'a',
      isReachable: () => true,
      isDoubted: () => false,
    });
    const hostAt = (internal: string, ...outer: readonly string[]): string | undefined =>
      onMachine(route!, fixedAddress(internal).current(), nodeWith(internal, ...outer), [
        '10.96.0.0/12',
        'fd00::/108',
      ]).foreignHost;
    assert.deepEqual(
      [
        hostAt('2001:db8::2'),
        hostAt('10.0.0.2', '2001:db8::2'),
        hostAt('10.0.0.2', '203.0.113.2', '2001:db8::2'),
        hostAt('10.0.0.2'),
      ],
      ['fd00::1', 'fd00::1', undefined, undefined],
    );
  });
});

describe('the pods of a machine without an IPv4 route', () => {
  it("reach only private IPv4 addresses and the zone's ranges", () => {
    const text = engineConfiguration(['10.244.0.0/24', 'fd00:1::/64'], '/run', [
      '10.244.0.0/16',
      '198.51.100.0/24',
    ]);
    const routes = [...text.matchAll(/"dst": "(.*)"/g)].map(([, range]) => range);
    assert.deepEqual(
      ['0.0.0.0/0', '::/0', '10.0.0.0/8', '10.244.0.0/16', '198.51.100.0/24'].map((one) =>
        routes.includes(one),
      ),
      [false, true, true, false, true],
    );
  });
});

describe('the addresses of a load balancer', () => {
  it('include a public internal address, unless the user has chosen the public machines', () => {
    const listed = (annotations: object): readonly string[] => {
      const nodes = [{ ...nodeWith('10.0.0.1', '203.0.113.1'), metadata: { annotations } }];
      return preferPublic({ list: () => nodes } as never, [
        '203.0.113.1',
        '203.0.113.2',
        '10.0.0.3',
      ]);
    };
    assert.deepEqual(listed({ [DETECTED_KEY]: '203.0.113.1' }), ['203.0.113.1', '203.0.113.2']);
    assert.deepEqual(listed({}), ['203.0.113.1']);
  });
});
