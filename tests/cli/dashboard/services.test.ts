// The endpoints and ports of Services.

import { deepEqual, equal } from 'node:assert/strict';
import { serviceRows, type EndpointSlice } from '../../../cli/dashboard/services.ts';

const metadata = { name: 'web', namespace: 'shop' };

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
});
