// Which pods the kernel's rules let reach the metadata addresses. Nothing is sent there.

import assert from 'node:assert/strict';
import { people } from './policy-cases.ts';
import { createPolicyCluster } from './policy-cluster.ts';
import { guardMetadata } from '../../../../../actors/node/routing/nftables/metadata-rules.ts';
import { createMetadataClients } from '../../../../../actors/node/routing/policies/metadata-clients.ts';
import { createRunningPods } from '../../../../../actors/node/routing/policies/running-pods.ts';

describe('the metadata addresses', () => {
  it('are guarded in the whole link-local range, and in both families', () => {
    const keys: string[] = [];
    guardMetadata({
      change: (_family, changes) =>
        void keys.push(...changes.flatMap((one) => (one.type === 'element' ? one.key : []))),
    });
    assert.ok(
      ['169.254.0.0/16', 'fd00:ec2::254'].every((key) => keys.includes(key)),
      keys.join(),
    );
  });

  it('are open to the pods of a namespace while it has the grant', () => {
    const { view, put } = createPolicyCluster([]);
    const follow = createMetadataClients('ip', 'here', view, createRunningPods(view, 'here'));
    const annotate = (annotations: Record<string, string>): readonly string[] => {
      put('Namespace', { metadata: { name: 'x', annotations } });
      return follow().map((change) => `${change.type} ${'key' in change ? change.key : ''}`);
    };
    const ofPods = (type: string): readonly string[] =>
      people.flatMap(({ namespace, address }) => (namespace === 'x' ? `${type} ${address}` : []));
    const inherited = { 'inherited.skein.dev/metadata-access': 'allow' };
    assert.deepEqual(annotate({}), []);
    assert.deepEqual(annotate(inherited), ofPods('element'));
    assert.deepEqual(
      annotate({ ...inherited, 'skein.dev/metadata-access': 'deny' }),
      ofPods('no-element'),
    );
    assert.deepEqual(annotate({ 'skein.dev/metadata-access': 'allow' }), ofPods('element'));
  });
});
