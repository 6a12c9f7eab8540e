// What the table of routes says of a Service with several ports.

import assert from 'node:assert/strict';
import { routesOf } from '../../../../actors/node/routing/route-table.ts';

describe('the routes of a Service', () => {
  it('have one health check port, whatever the number of its ports', () => {
    const ports = ['SCTP', 'TCP', 'UDP'].map((protocol) => ({
      name: protocol,
      port: 53,
      protocol,
    }));
    const spec = {
      clusterIP: '10.96.0.20',
      externalTrafficPolicy: 'Local',
      healthCheckNodePort: 30_100,
      ports,
    };
    const service = { metadata: { name: 'dns', namespace: 'default' }, spec } as never;
    const outlook = { node: 'a', isReachable: () => true, isDoubted: () => false };
    assert.deepEqual(
      routesOf(service, [], outlook).map(({ outside }) => outside.healthPort),
      [undefined, 30_100, undefined],
    );
  });
});
