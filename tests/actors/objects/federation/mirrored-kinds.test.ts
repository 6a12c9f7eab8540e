// Which objects other zones mirror, and which stay local to each zone although their kind is mirrored.

import assert from 'node:assert/strict';
import type { KindName, KubernetesObject } from '../../../../actors/kinds/kinds.ts';
import { createFixture } from '../../api/api-fixture.ts';
import { isMirrorable } from '../../../../actors/objects/federation/mirrored-kinds.ts';

const metadata = { name: 'web', namespace: 'default' };
const owner = { apiVersion: 'apps/v1', kind: 'Deployment', name: 'web', uid: 'u' };

const cases: readonly (readonly [string, KindName, KubernetesObject & object, boolean])[] = [
  ['a Deployment', 'Deployment', { metadata }, true],
  [
    'one that is being deleted',
    'Deployment',
    { metadata: { ...metadata, deletionTimestamp: 't' } },
    false,
  ],
  ['a ReplicaSet of its own', 'ReplicaSet', { metadata }, true],
  [
    'a ReplicaSet of a Deployment',
    'ReplicaSet',
    { metadata: { ...metadata, ownerReferences: [{ ...owner, controller: true }] } },
    false,
  ],
  ['a pod', 'Pod', { metadata }, false],
  ['the certificate of the API', 'ConfigMap', { metadata: { name: 'kube-root-ca.crt' } }, false],
  ['the Service of the API', 'Service', { metadata: { ...metadata, name: 'kubernetes' } }, false],
  [
    'a Service that is called so',
    'Service',
    { metadata: { name: 'kubernetes', namespace: 'a' } },
    true,
  ],
  [
    'a token of a ServiceAccount',
    'Secret',
    { metadata, type: 'kubernetes.io/service-account-token' } as KubernetesObject,
    false,
  ],
  ['a claim that a controller made', 'PersistentVolumeClaim', { metadata }, false],
  [
    'a claim that somebody made',
    'PersistentVolumeClaim',
    { metadata: { ...metadata, managedFields: [{ fieldsV1: { 'f:spec': {} } }] } },
    true,
  ],
];

describe('other zones', () => {
  it('mirror a claim that came through the API', async () => {
    const { json, options } = await createFixture();
    const resources = { requests: { storage: '1Gi' } };
    const body = { metadata: { name: 'a' }, spec: { accessModes: ['ReadWriteOnce'], resources } };
    await json('POST', '/api/v1/namespaces/default/persistentvolumeclaims', body);
    const claim = options.objects.view.get('PersistentVolumeClaim', 'default', 'a')!;
    assert.ok(isMirrorable('PersistentVolumeClaim', claim));
  });

  for (const [what, kind, object, isFollowed] of cases) {
    it(`${isFollowed ? 'mirror' : 'do not mirror'} ${what}`, () =>
      assert.equal(isMirrorable(kind, object), isFollowed));
  }
});
