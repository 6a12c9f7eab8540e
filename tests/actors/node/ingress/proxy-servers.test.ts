// The server addresses that the proxy gets for a Service's pods.

import assert from 'node:assert/strict';
import { serversOf } from '../../../../actors/node/ingress/proxy-servers.ts';
import { siteOf } from '../../../../actors/node/ingress/proxy-site.ts';
import type { HttpRoute } from '../../../../actors/objects/ingress/http-routes.ts';
import { proxyOptionsOf } from '../../../../actors/objects/ingress/nginx/zone-config.ts';
import { FIRST_NETWORK } from '../../../../actors/objects/routing/zone-network.ts';
import { viewOf } from '../../objects/view-of.ts';
import type { TestObject } from '../../../stored-objects.ts';

const backend = { namespace: 'default', service: 'web', port: 80, weight: 1 };

const slice = (name: string, addressType: string, address: string, port: number): TestObject => ({
  kind: 'EndpointSlice',
  object: {
    metadata: { name, namespace: 'default', labels: { 'kubernetes.io/service-name': 'web' } },
    addressType,
    endpoints: [{ addresses: [address] }],
    ports: [{ port }],
  },
});

describe('the servers of the proxy', () => {
  it('have addresses and ports that it can read, whatever users write into a slice', () => {
    const service: TestObject = {
      kind: 'Service',
      object: {
        metadata: { name: 'web', namespace: 'default' },
        spec: { clusterIP: '10.96.0.20', ports: [{ port: 80 }] },
      },
    };
    const view = viewOf([
      service,
      slice('a', 'IPv4', '192.0.2.1', 8_080),
      slice('b', 'FQDN', 'nobody.example', 8_080),
      slice('c', 'IPv4', '192.0.2.2', 70_000),
    ]);
    const servers = serversOf(backend, {
      view,
      endpointHealth: { node: 'a', isReachable: () => true, isDoubted: () => false },
      isDirect: () => false,
      network: FIRST_NETWORK,
      ownAddresses: [],
      hostAddresses: new Map(),
      listenerOf: (_, clusterIP) => ({ address: clusterIP, port: 80 }),
    });
    assert.deepEqual(servers, [
      { address: '192.0.2.1', port: 8_080, weight: 1 },
      { address: '10.96.0.20', port: 80, weight: 2 },
    ]);
  });

  it('are left out with a section that it refuses', () => {
    const route: HttpRoute = {
      owner: { kind: 'Ingress', namespace: 'default', name: 'one' },
      port: 80,
      host: 'x.org',
      path: { type: 'prefix', path: '/' },
      backends: [backend],
      settings: {},
    };
    const table = {
      options: proxyOptionsOf({}),
      doors: [],
      hosts: [{ port: 80, host: 'x.org', routes: [route] }],
      fallback: undefined,
      streams: [],
      certificates: [],
      tlsHosts: [],
      problems: [],
    };
    const serversWithout = (...refused: readonly string[]): number =>
      siteOf(table, () => [{ address: '192.0.2.1', port: 80, weight: 1 }], {}, new Set(refused))
        .sections[0]!.servers.length;
    assert.deepEqual([serversWithout(), serversWithout('default_web_80')], [1, 0]);
  });
});
