// A small zone for tests of names: Services of each sort, and what stands behind them.

import type { Stored } from '../../../../../actors/kinds/kinds.ts';
import { viewOf } from '../../../objects/view-of.ts';
import { asStored } from '../../../../stored-objects.ts';

const service = (name: string, spec: Stored<'Service'>['spec']): Stored<'Service'> =>
  asStored({
    metadata: { name, namespace: 'default' },
    spec: spec!,
  });

const services: readonly Stored<'Service'>[] = [
  service('web', { clusterIP: '10.96.7.7', ports: [{ name: 'http', port: 80 }, { port: 81 }] }),
  service('both', { clusterIP: '10.96.8.8', clusterIPs: ['10.96.8.8', 'fd00:96::8'] }),
  service('db', { clusterIP: 'None', ports: [{ name: 'sql', port: 5432 }] }),
  service('empty', { clusterIP: 'None' }),
  service('outside', { type: 'ExternalName', externalName: 'www.example.com' }),
  service('number', { type: 'ExternalName', externalName: '192.0.2.80' }),
  service('alias', { type: 'ExternalName', externalName: 'web.default.svc.cluster.local' }),
  service('loop', { type: 'ExternalName', externalName: 'loop.default.svc.cluster.local' }),
];

const slices: readonly Stored<'EndpointSlice'>[] = [
  asStored({
    addressType: 'IPv4',
    metadata: {
      name: 'db-1',
      namespace: 'default',
      labels: { 'kubernetes.io/service-name': 'db' },
    },
    ports: [{ name: 'sql', port: 5433, protocol: 'TCP' }],
    endpoints: [
      { addresses: ['10.244.1.2'], hostname: 'db-0', conditions: { ready: true } },
      { addresses: ['10.244.2.2'], hostname: 'db-1', conditions: { ready: false } },
      { addresses: ['10.244.3.2'], conditions: { ready: true } },
    ],
  }),
];

const secondFamily: Stored<'EndpointSlice'> = {
  ...slices[0]!,
  addressType: 'IPv6',
  metadata: { ...slices[0]!.metadata, name: 'db-2' },
  ports: [],
  endpoints: [{ addresses: ['fd00:244:1::2'], hostname: 'db-0', conditions: { ready: true } }],
};

const namespace = (name: string) => ({
  kind: 'Namespace' as const,
  object: { metadata: { name } },
});

export const view = viewOf([
  ...['default', 'kube-system'].map(namespace),
  ...services.map((object) => ({ kind: 'Service' as const, object })),
  ...[...slices, secondFamily].map((object) => ({ kind: 'EndpointSlice' as const, object })),
]);
