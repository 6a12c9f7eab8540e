// Writing in a signer's name needs a permission on that signer, in addition to the permission on the objects.

import assert from 'node:assert/strict';
import { createPodKey } from '../../../../actors/node/containers/volumes/node-pod-keys.ts';
import {
  answer,
  createAuthority,
  requestSpec,
  SIGNER,
} from '../../kinds/certificates/pod-signer.ts';
import { as, createFixture, type Fixture } from '../api-fixture.ts';

const GROUP = 'certificates.k8s.io';
const RBAC = '/apis/rbac.authorization.k8s.io/v1';

async function newestZone(): Promise<Fixture> {
  const fixture = await createFixture({ roles: true });
  return fixture;
}

async function allow({ json }: Fixture, name: string, rule: object): Promise<void> {
  const metadata = { name };
  await json('POST', `${RBAC}/clusterroles`, {
    metadata,
    rules: [{ apiGroups: [GROUP], ...rule }],
  });
  const [roleRef, subjects] = [{ kind: 'ClusterRole', name }, [{ kind: 'User', name: 'bob' }]];
  await json('POST', `${RBAC}/clusterrolebindings`, { metadata, roleRef, subjects });
}

describe('the right on a signer', () => {
  it('is needed to attest its trust bundles', async () => {
    const fixture = await newestZone();
    const { certificate: trustBundle } = await createAuthority('a');
    const post = (name: string, signerName: string) =>
      fixture.json(
        'POST',
        `/apis/${GROUP}/v1/clustertrustbundles`,
        { metadata: { name }, spec: { signerName, trustBundle } },
        as('bob'),
      );
    await allow(fixture, 'bundles', { resources: ['clustertrustbundles'], verbs: ['create'] });
    assert.equal((await post('free', ''))['kind'], 'ClusterTrustBundle');
    const refused = await post('example.com:pods:a', SIGNER);
    assert.match(
      refused['message'] as string,
      /not permitted to attest for signerName "example.com\/pods"/,
    );
    await allow(fixture, 'signer', {
      resources: ['signers'],
      resourceNames: ['example.com/*'],
      verbs: ['attest'],
    });
    assert.equal((await post('example.com:pods:a', SIGNER))['kind'], 'ClusterTrustBundle');
  });

  it('is needed to answer the request of a pod', async () => {
    const fixture = await newestZone();
    const path = `/apis/${GROUP}/v1/namespaces/default/podcertificaterequests`;
    const spec = requestSpec((await createPodKey('ED25519')).request);
    const asked = await fixture.json('POST', path, { metadata: { name: 'a' }, spec });
    const deny = () =>
      fixture.json('PUT', `${path}/a/status`, { ...asked, status: answer('Denied') }, as('bob'));
    await allow(fixture, 'requests', {
      resources: ['podcertificaterequests/status'],
      verbs: ['update'],
    });
    assert.match((await deny())['message'] as string, /not permitted to sign requests/);
    await allow(fixture, 'signer', {
      resources: ['signers'],
      resourceNames: [SIGNER],
      verbs: ['sign'],
    });
    assert.equal((await deny())['kind'], 'PodCertificateRequest');
  });
});
