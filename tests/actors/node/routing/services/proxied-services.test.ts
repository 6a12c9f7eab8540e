// Services and EndpointSlices that are left to other proxies, and what a load balancer learns about terminating pods.

import assert from 'node:assert/strict';
import { routesOf } from '../../../../../actors/node/routing/route-table.ts';
import { healthResponse } from '../../../../../actors/node/routing/services/health-check-node-port.ts';
import {
  isProxiedByOthers,
  proxiedService,
} from '../../../../../actors/node/routing/services/proxied-services.ts';
import { viewOf } from '../../../objects/view-of.ts';
import { asStored } from '../../../../stored-objects.ts';

type Labels = Readonly<Record<string, string>>;

const service = (labels: Labels = {}) =>
  asStored({
    metadata: { name: 'web', namespace: 'default', labels },
    spec: {
      clusterIP: '10.96.0.9',
      externalTrafficPolicy: 'Local',
      healthCheckNodePort: 30_000,
      ports: [{ name: 'http', port: 80 }],
    },
  });
const slice = (name: string, labels: Labels = {}, conditions: object = { ready: true }) => ({
  addressType: 'IPv4',
  metadata: {
    name,
    namespace: 'default',
    labels: { 'kubernetes.io/service-name': 'web', ...labels },
  },
  ports: [{ name: 'http', port: 8080 }],
  endpoints: [
    { addresses: ['10.244.0.1'], nodeName: 'a', conditions, targetRef: { uid: `pod-${name}` } },
  ],
});
const outlook = { node: 'a', isReachable: () => true, isDoubted: () => false };

describe('a Service that another proxy handles', () => {
  const proxy = { 'service.kubernetes.io/service-proxy-name': 'other' };

  it('is named by a label, as are slices', () => {
    const slices = [
      slice('ours'),
      slice('theirs', proxy),
      slice('names', { 'service.kubernetes.io/headless': '' }),
    ].map((object) => ({ kind: 'EndpointSlice' as const, object }));
    const led = (labels?: Labels) =>
      proxiedService(
        viewOf([{ kind: 'Service', object: service(labels) }, ...slices]),
        'default',
        'web',
      );
    assert.deepEqual(
      led()?.slices.map(({ metadata }) => metadata?.name),
      ['ours'],
    );
    assert.equal(led(proxy), undefined);
    for (const labels of [{}, proxy]) {
      const view = viewOf([{ kind: 'Service', object: service(labels) }]);
      assert.equal(isProxiedByOthers(view, '10.96.0.9'), labels === proxy);
    }
  });
});

describe('a load balancer', () => {
  it('sends no clients to a machine whose pods are all terminating, though they still serve', () => {
    const ending = { ready: false, serving: true, terminating: true };
    const answer = (conditions: object): string => {
      const [route] = routesOf(service(), [asStored(slice('s', {}, conditions))], outlook);
      assert.equal(route?.outside.endpoints.length, 1);
      return healthResponse(route);
    };
    assert.match(answer({ ready: true }), /^HTTP\/1.1 200 /);
    assert.match(answer(ending), /^HTTP\/1.1 503 /);
  });
});
