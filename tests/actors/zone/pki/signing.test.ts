// Requests for certificates: approved, signed, refused, and what happens while nobody has the authority.

import assert from 'node:assert/strict';
import type { CertificateSigningRequest } from 'kubernetes-types/certificates/v1.d.ts';
import { signingDuty } from '../../../../actors/zone/pki/signing/signing-actor.ts';
import type { CertificateSigner } from '../../../../actors/zone/pki/signing/signing-actor.ts';
import { createRequest, subjectOf } from '../../../../actors/zone/pki/x509-authority.ts';
import { failed, ok, SkeinError } from '../../../../runtime/index.ts';
import { createZone } from '../duties/zone.ts';

const client = 'kubernetes.io/kube-apiserver-client';

const csr = (
  name: string,
  request: string,
  more: Partial<CertificateSigningRequest['spec']> = {},
  isApproved = true,
): CertificateSigningRequest => ({
  metadata: { name, uid: name },
  spec: {
    request: Buffer.from(request).toString('base64'),
    signerName: client,
    usages: ['client auth'],
    ...more,
  },
  status: isApproved ? { conditions: [{ type: 'Approved', status: 'True' }] } : {},
});

describe('a request for a certificate', () => {
  it('is signed once it is approved, for its subject and duration; other requests get the reason', async () => {
    const zone = createZone(1, ['a', 'b']);
    const { request } = await createRequest('ada');
    let isThere = false;
    const asked: unknown[] = [];
    const signer: CertificateSigner = {
      // What really reads it needs real time.
      subjectOf: (text) =>
        Promise.resolve(
          text === 'root'
            ? ok({ user: 'eve', groups: ['system:masters'] })
            : ok({ user: 'ada', groups: [] }),
        ),
      signClient: (_request, subject, lifeMs) => {
        asked.push([subject.user, lifeMs]);
        const nobody = new SkeinError('unavailable', 'no peer that holds the authority');
        return Promise.resolve(isThere ? ok('signed') : failed(nobody));
      },
    };
    for (const peer of zone.peers) peer.sit([signingDuty(peer.objects, signer)]);
    const { objects } = zone.peers[0]!;
    const create = (object: CertificateSigningRequest) =>
      void objects.write([{ type: 'create', kind: 'CertificateSigningRequest', object }]);
    const statusOf = (name: string) =>
      objects.view.get('CertificateSigningRequest', '', name)?.status;
    const failureOf = (name: string) =>
      statusOf(name)?.conditions?.find(({ type }) => type === 'Failed')?.message ?? '';

    create(csr('waits', request, {}, false));
    create(csr('ada', request, { expirationSeconds: 3_600 }));
    await zone.until('somebody was asked to sign', () => asked.length > 0);
    await zone.run(2_000);
    assert.equal(statusOf('ada')?.certificate, undefined);
    const [event] = objects.view.list('Event');
    assert.match(event?.message ?? '', /yet; retrying: no peer that holds the authority/);

    isThere = true;
    await zone.until('it is signed', () => statusOf('ada')?.certificate !== undefined, 20_000);
    assert.equal(Buffer.from(statusOf('ada')!.certificate!, 'base64').toString(), 'signed');
    assert.deepEqual(asked.at(-1), ['ada', 3_600_000]);
    assert.deepEqual(statusOf('waits'), {}, 'nobody has approved it');

    create(csr('kubelet', request, { signerName: 'kubernetes.io/kubelet-serving' }, false));
    create(csr('server', request, { usages: ['server auth'] }));
    create(csr('root', 'root'));
    create(csr('others', request, { signerName: 'example.com/signer' }));
    await zone.until('the last is refused', () => failureOf('root') !== '');
    assert.match(failureOf('kubelet'), /this cluster has no kubelets/);
    assert.match(failureOf('server'), /invalid usage for client certificate/);
    assert.match(failureOf('root'), /system:masters group is not allowed/);
    await zone.run(1_000);
    assert.equal(statusOf('others')?.certificate, undefined, 'another signer signs it');
    assert.equal(failureOf('others'), '');
  });

  it('takes the user from its subject', async () => {
    const { request } = await createRequest('ada, of "x"');
    assert.deepEqual(await subjectOf(request), ok({ user: 'ada, of "x"', groups: [] }));
    const broken = await subjectOf('nothing');
    assert.ok(!broken.ok && broken.error.code === 'invalid');
  });
});
