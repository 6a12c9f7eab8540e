// The API takes the definition of ClusterNetworkPolicy, and by it only policies that mean something.

import assert from 'node:assert/strict';
import { clusterPolicyDefinition } from '../../../../../actors/zone/routing/policies/cluster-policy-definition.ts';
import type { JsonObject } from '../../../../../actors/api/request/json-object.ts';
import { createDefiningFixture } from '../../../api/definition-fixture.ts';

const POLICIES = '/apis/policy.networking.k8s.io/v1alpha2/clusternetworkpolicies';

const policy = (name: string, spec: object): JsonObject => ({
  apiVersion: 'policy.networking.k8s.io/v1alpha2',
  kind: 'ClusterNetworkPolicy',
  metadata: { name },
  spec: { tier: 'Admin', priority: 10, subject: { namespaces: {} }, ...spec },
});

const egress = (to: object, more: object = {}): object => ({
  egress: [{ action: 'Deny', to: [to], ...more }],
});
const range = (start: number, end: number): object => ({
  protocols: [{ tcp: { destinationPort: { range: { start, end } } } }],
});

const good: readonly (readonly [string, object])[] = [
  ['nothing', {}],
  ['networks', egress({ networks: ['10.0.0.0/8', 'fd00::/8'] })],
  ['ports', egress({ namespaces: { matchLabels: { space: 'x' } } }, range(80, 90))],
  [
    'names-of-pods',
    egress({ pods: { podSelector: {} } }, { protocols: [{ destinationNamedPort: 'web' }] }),
  ],
  ['pods', { tier: 'Baseline', subject: { pods: { podSelector: {} } } }],
];

const bad: readonly (readonly [string, object, RegExp])[] = [
  ['tier', { tier: 'Mine' }, /spec\.tier: Unsupported value: "Mine"/],
  ['priority', { priority: 1_001 }, /spec\.priority/],
  ['two', { subject: { namespaces: {}, pods: { podSelector: {} } } }, /spec\.subject/],
  ['network', egress({ networks: ['10.0.0.1'] }), /must be a CIDR range/],
  ['range', egress({ namespaces: {} }, range(90, 80)), /start must be less than end/],
  [
    'operator',
    { subject: { namespaces: { matchExpressions: [{ key: 'space', operator: 'in' }] } } },
    /operator: Unsupported value: "in"/,
  ],
  [
    'names',
    egress({ nodes: {} }, { protocols: [{ destinationNamedPort: 'web' }] }),
    /only pods have named ports/,
  ],
  ['domains', egress({ domainNames: ['kubernetes.io'] }), /not supported: use networks instead/],
  ['nobody', { egress: [{ action: 'Deny', to: [] }] }, /spec\.egress\[0\]\.to/],
];

describe('the definition of ClusterNetworkPolicy', () => {
  it('accepts valid policies, and says what is wrong with others', async () => {
    const fixture = await createDefiningFixture(clusterPolicyDefinition as unknown as JsonObject);
    for (const [name, spec] of good) {
      const made = await fixture.json('POST', POLICIES, policy(name, spec));
      assert.equal(made['kind'], 'ClusterNetworkPolicy', JSON.stringify(made));
    }
    for (const [name, spec, problem] of bad) {
      const refused = await fixture.json('POST', POLICIES, policy(name, spec));
      assert.match(String(refused['message']), problem);
    }
  });
});
