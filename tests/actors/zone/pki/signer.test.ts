import assert from 'node:assert/strict';
import type { CertificateSigningRequest } from 'kubernetes-types/certificates/v1.d.ts';
import type { Pod } from 'kubernetes-types/core/v1.d.ts';
import { accountClaims } from '../../../../actors/objects/pki/account-claims.ts';
import type { Objects } from '../../../../actors/objects/objects.ts';
import type { Authority } from '../../../../actors/zone/pki/certificate-authority.ts';
import type { Issuer } from '../../../../actors/zone/pki/certificate-issuer.ts';
import { peerKey, type MemberRights } from '../../../../actors/zone/pki/records.ts';
import { createSigner } from '../../../../actors/zone/pki/signer.ts';
import { createRequest } from '../../../../actors/zone/pki/x509-authority.ts';
import { ok } from '../../../../runtime/index.ts';
import { createMemoryStore } from '../../objects/memory-store.ts';
import { peerText } from '../../objects/stored-values.ts';

/** Signs by writing down for whom. */
const issuer = {
  client: (_authority: Authority, _request: string, { user, groups }) =>
    Promise.resolve(ok(`${user} of ${groups.join(' ')}`)),
  bearer: (_authority: Authority, { user }) => user,
  account: (_authority: Authority, { sub }) => sub,
} as Partial<Issuer> as Issuer;

const masters = { user: 'eve', groups: ['system:masters'] };

function world(requests: CertificateSigningRequest[] = []) {
  const store = createMemoryStore();
  const admit = (peer: string, rights?: MemberRights, endedAtMs?: number): void => {
    const value = peerText({ peer, name: `n-${peer}`, rights, endedAtMs });
    store.apply({ compare: [], success: [{ type: 'put', key: peerKey(peer), value }] });
  };
  admit('old');
  admit('admin', 'administrator');
  admit('node', 'node');
  admit('gone', 'administrator', 5);
  const pods: Record<string, Pod> = {
    own: { metadata: { uid: 'own' }, spec: { nodeName: 'n-node', containers: [] } },
    other: { metadata: { uid: 'other' }, spec: { nodeName: 'n-admin', containers: [] } },
  };
  const objects = {
    get: (_kind: string, _namespace: string, name: string) => pods[name],
    list: () => requests,
  } as unknown as Objects['view'];
  return createSigner({
    self: 'holder',
    store,
    objects,
    issuer,
    authority: () => ({}) as Authority,
    mayMakeTokens: (proof) => Promise.resolve(proof === 'good'),
  });
}

const claimsFor = (pod?: string, name = 'default') =>
  accountClaims({
    namespace: 'web',
    account: { name, uid: 'u' },
    audiences: [],
    nowSeconds: 0,
    seconds: 1,
    id: 'x',
    bound: pod === undefined ? {} : { pod: { name: pod, uid: pod } },
  });

describe('a peer with the authority', () => {
  it('signs for any user only if an administrator’s peer asks', async () => {
    const desk = world();
    for (const peer of ['admin', 'old']) {
      const signed = await desk.client(peer, 'request', masters, undefined);
      assert.deepEqual(signed, ok('eve of system:masters'), peer);
      assert.ok((await desk.bearer(peer, { ...masters, expiresAtMs: 1 })).ok);
    }
    for (const peer of ['node', 'gone', 'stranger']) {
      const signed = await desk.client(peer, 'request', masters, undefined);
      assert.equal(!signed.ok && signed.error.code, 'forbidden', peer);
      const bearer = await desk.bearer(peer, { ...masters, expiresAtMs: 1 });
      assert.equal(!bearer.ok && bearer.error.code, 'forbidden', peer);
    }
  });

  it('gives a node that requests administrator rights only its node identity', async () => {
    const asked = { user: 'admin:n-node', groups: ['system:masters'] };
    const signed = await world().client('node', 'request', asked, undefined);
    const groups = 'system:nodes skein:peers skein:peer:node';
    assert.deepEqual(signed, ok(`system:node:n-node of ${groups}`));
  });

  it('signs an approved request for a node, for the subject that the request names', async () => {
    const { request } = await createRequest('grace');
    const csr = (type: string): CertificateSigningRequest => ({
      spec: {
        request: Buffer.from(request).toString('base64'),
        signerName: 'kubernetes.io/kube-apiserver-client',
        usages: ['client auth'],
      },
      status: { conditions: [{ type, status: 'True' }] },
    });
    const approved = await world([csr('Approved')]).client('node', request, masters, undefined);
    assert.deepEqual(approved, ok('grace of '));
    const denied = await world([csr('Denied')]).client('node', request, masters, undefined);
    assert.equal(denied.ok, false);
  });

  it('signs tokens for the accounts of a node’s own pods, and for users who prove their right to them', async () => {
    const desk = world();
    const isSigned = async (...[claims, proof]: [ReturnType<typeof claimsFor>, string?]) =>
      (await desk.account('node', claims, proof)).ok;
    assert.equal(await isSigned(claimsFor('own')), true);
    assert.equal(await isSigned(claimsFor('own', 'robot')), false, 'the pod has another account');
    assert.equal(await isSigned({ ...claimsFor('own'), sub: 'somebody' }), false);
    assert.equal(await isSigned(claimsFor('other')), false);
    assert.equal(await isSigned(claimsFor()), false);
    assert.equal(await isSigned(claimsFor(), 'bad'), false);
    assert.equal(await isSigned(claimsFor(), 'good'), true);
  });
});
