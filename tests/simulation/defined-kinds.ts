// One valid object of each kind that a CustomResourceDefinition serves: those of a new zone, and a user's own.

import type { ServedKind } from '../../actors/kinds/served-kinds.ts';

export type KindPath = Pick<ServedKind['names'], 'group' | 'version' | 'plural' | 'namespaced'>;

export interface DefinedKind {
  readonly names: KindPath;
  readonly object: object;
}

const GATEWAY = 'gateway.networking.k8s.io';
const SNAPSHOT = 'snapshot.storage.k8s.io';

const defined = (
  at: string,
  kind: string,
  plural: string,
  scope: 'namespaced' | 'cluster',
  fields: object,
): DefinedKind => {
  const [group, version] = at.split('/') as [string, string];
  const names = { group, version, plural, namespaced: scope === 'namespaced' };
  return { names, object: { apiVersion: at, kind, ...fields } };
};

/** The routes attach to this Gateway. */
export const SHARED_GATEWAY = defined(`${GATEWAY}/v1`, 'Gateway', 'gateways', 'namespaced', {
  spec: {
    gatewayClassName: 'skein',
    listeners: [
      { name: 'http', protocol: 'HTTP', port: 8000 },
      { name: 'tcp', protocol: 'TCP', port: 9000 },
      { name: 'tls', protocol: 'TLS', port: 10_000, tls: { mode: 'Passthrough' } },
    ],
  },
});

const parentRefs = [{ name: 'shared' }];
const hostnames = ['a.example'];
const backendRefs = [{ name: 'web', port: 80, weight: 1 }];
const headers = [{ name: 'a', value: 'b' }];
const filters = [{ type: 'RequestHeaderModifier', requestHeaderModifier: { set: headers } }];
const route = (kind: string, spec: object): DefinedKind =>
  defined(`${GATEWAY}/v1`, kind, `${kind.toLowerCase()}s`, 'namespaced', {
    spec: { parentRefs, ...spec },
  });
const peers = [{ namespaces: { matchLabels: { team: 'a' } } }];

export const DEFINED_KINDS: readonly DefinedKind[] = [
  SHARED_GATEWAY,
  defined(`${GATEWAY}/v1`, 'GatewayClass', 'gatewayclasses', 'cluster', {
    spec: { controllerName: 'skein.dev/gateway' },
  }),
  route('HTTPRoute', {
    hostnames,
    rules: [{ matches: [{ path: { value: '/a' }, headers }], filters, backendRefs }],
  }),
  route('GRPCRoute', { hostnames, rules: [{ matches: [{ headers }], filters, backendRefs }] }),
  route('TLSRoute', { hostnames, rules: [{ backendRefs }] }),
  route('TCPRoute', { rules: [{ backendRefs }] }),
  defined(`${GATEWAY}/v1`, 'ReferenceGrant', 'referencegrants', 'namespaced', {
    spec: {
      from: [{ group: GATEWAY, kind: 'HTTPRoute', namespace: 'a' }],
      to: [{ group: '', kind: 'Service', name: 'a' }],
    },
  }),
  defined(
    'policy.networking.k8s.io/v1alpha2',
    'ClusterNetworkPolicy',
    'clusternetworkpolicies',
    'cluster',
    {
      spec: {
        tier: 'Admin',
        priority: 1,
        subject: peers[0],
        ingress: [{ name: 'a', action: 'Deny', from: peers }],
      },
    },
  ),
  defined(`${SNAPSHOT}/v1`, 'VolumeSnapshot', 'volumesnapshots', 'namespaced', {
    spec: { source: { persistentVolumeClaimName: 'a' } },
  }),
  defined(`${SNAPSHOT}/v1`, 'VolumeSnapshotClass', 'volumesnapshotclasses', 'cluster', {
    driver: 'a.example',
    deletionPolicy: 'Retain',
    parameters: { a: 'b' },
  }),
  defined(`${SNAPSHOT}/v1`, 'VolumeSnapshotContent', 'volumesnapshotcontents', 'cluster', {
    spec: {
      deletionPolicy: 'Retain',
      driver: 'a.example',
      source: { snapshotHandle: 'a' },
      volumeSnapshotRef: { name: 'a', namespace: 'a' },
    },
  }),
  defined('birds.example.com/v1', 'Goose', 'geese', 'namespaced', {
    spec: { wings: 2, song: 'a', feathers: [{ name: 'a' }] },
  }),
];
