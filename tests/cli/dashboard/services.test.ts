// The URLs of Ingresses and HTTPRoutes, and the endpoints of Services.

import { deepEqual, equal } from 'node:assert/strict';
import type { EndpointSlice, RouteRow } from '../../../cli/dashboard/services.ts';
import { httpRouteRows, ingressRows, serviceRows } from '../../../cli/dashboard/services.ts';

const metadata = { name: 'web', namespace: 'shop' };
const backend = { service: { name: 'web' } };

const urls = (rows: readonly RouteRow[]): readonly string[] =>
  rows.map(({ url, isLink }) => (isLink ? url : `(${url})`));

describe('the Services on the dashboard', () => {
  it('count a pod with two IP families once, and count nothing while the endpoints are unknown', () => {
    const slice = (address: string): EndpointSlice => ({
      metadata: { namespace: 'shop', labels: { 'kubernetes.io/service-name': 'web' } },
      endpoints: [
        { addresses: [`${address}1`], targetRef: { name: 'a' } },
        { addresses: [`${address}2`], targetRef: { name: 'b' }, conditions: { ready: false } },
      ],
    });
    const web = { metadata, spec: { ports: [{ port: 53, protocol: 'UDP', targetPort: 'dns' }] } };
    const [row] = serviceRows([web], [slice('10.0.0.'), slice('fd00::')]);
    deepEqual([row!.endpoints, row!.ports], [{ ready: 1, all: 2 }, ['53/UDP → dns']]);
    equal(serviceRows([web], undefined)[0]!.endpoints, undefined);
  });

  it('have a URL for each path of an Ingress, linked unless it is a pattern', () => {
    const rule = (host: string, path: string) => ({ host, http: { paths: [{ path, backend }] } });
    const rules = [
      rule('a.example.org', '/cart'),
      rule('b.test', '/(.*)'),
      rule('*.b.test', '/'),
      rule('a.test@b.test', '/'),
    ];
    const rows = ingressRows({
      metadata,
      spec: { rules, tls: [{ hosts: ['*.example.org'] }], defaultBackend: backend },
      status: { loadBalancer: { ingress: [{ ip: '2001:db8::1' }] } },
    });
    deepEqual(urls(rows), [
      'https://a.example.org/cart',
      '(http://b.test/(.*))',
      '(http://*.b.test/)',
      '(http://a.test@b.test/)',
      'http://[2001:db8::1]/',
    ]);
  });

  it("take the scheme and port of an HTTPRoute from its Gateway's listener", () => {
    const listeners = [
      { name: 'plain', port: 80, protocol: 'HTTP' },
      { name: 'tls', port: 8443, protocol: 'HTTPS', hostname: 'shop.test' },
    ];
    const rules = [{ matches: [{ path: { value: '/api' } }], backendRefs: [{ name: 'api' }] }];
    const route = { metadata, spec: { parentRefs: [{ name: 'web' }], rules } };
    const rows = httpRouteRows(route, [{ metadata, spec: { listeners } }]);
    deepEqual(urls(rows), ['https://shop.test:8443/api']);
    deepEqual(rows[0]!.services, [{ kind: 'Service', namespace: 'shop', name: 'api' }]);
  });
});
