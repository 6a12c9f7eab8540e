// Validation of trust bundles, pod certificate requests, signers' responses, and the volumes that use them.

import assert from 'node:assert/strict';
import { generateKeyPairSync } from 'node:crypto';
import type { KindName } from '../../../../actors/kinds/kinds.ts';
import { timestamp } from '../../../../actors/kinds/meta/meta.ts';
import type { Prepared } from '../../../../actors/kinds/object-reading.ts';
import { prepareCreate, prepareUpdate } from '../../../../actors/kinds/write-preparation.ts';
import { createPodKey } from '../../../../actors/node/containers/volumes/node-pod-keys.ts';
import { answer, createAuthority, HOUR_MS, issued, requestSpec, SIGNER } from './pod-signer.ts';

const create = <K extends KindName>(kind: K, spec: object, name = 'web') =>
  prepareCreate(kind, { metadata: { name, namespace: 'default' }, spec }, { nowMs: 0, uid: 'u' });
const refusal = (prepared: Prepared<KindName>): string => (prepared.ok ? '' : prepared.message);
const newRequest = async (): Promise<string> => (await createPodKey('ECDSAP256')).request;

describe('a ClusterTrustBundle', () => {
  it('holds authorities, each once', async () => {
    const [one, other] = await Promise.all(['a', 'b'].map(createAuthority));
    const of = (trustBundle: string) => refusal(create('ClusterTrustBundle', { trustBundle }));
    assert.equal(of(`${one!.certificate}\nbetween\n${other!.certificate}`), '');
    assert.match(of('nothing'), /at least one trust anchor/);
    assert.match(of(`${one!.certificate}\n${one!.certificate}`), /duplicate trust anchor/);
    assert.match(of(one!.key), /entry 0 has bad block type: PRIVATE KEY/);
    assert.match(of(one!.key.replaceAll('PRIVATE KEY', 'CERTIFICATE')), /does not parse/);
    assert.match(of((await issued(await newRequest(), 0)).certificateChain!), /CA bit/);
  });

  it('is named after its signer', async () => {
    const { certificate: trustBundle } = await createAuthority('a');
    const of = (name: string, signerName: string) =>
      refusal(create('ClusterTrustBundle', { trustBundle, signerName }, name));
    assert.equal(of('example.com:pods:a', SIGNER), '');
    assert.match(of('a', SIGNER), /must be named with prefix example.com:pods:/);
    assert.match(of('example.com:pods:a', ''), /must not have ":"/);
  });
});

describe('a PodCertificateRequest', () => {
  const of = (spec: object) => refusal(create('PodCertificateRequest', spec));

  for (const type of ['RSA3072', 'ECDSAP256', 'ECDSAP384', 'ECDSAP521', 'ED25519'] as const) {
    it(`with a key of ${type} must be signed by it`, async () => {
      const { request } = await createPodKey(type);
      assert.equal(of(requestSpec(request)), '');
      const forged = Buffer.from(request, 'base64');
      forged.writeUInt8(forged.at(-1)! ^ 1, forged.length - 1);
      assert.match(of(requestSpec(forged.toString('base64'))), /invalid signature/);
    });
  }

  it('has a key that can sign, and a lifetime within bounds', async () => {
    assert.match(of({}), /spec.signerName: Required value/);
    assert.match(of(requestSpec('AAAA')), /must be a valid PKCS#10 CSR/);
    const { request } = await createPodKey('ED25519');
    const other = Buffer.from(request, 'base64');
    const key = generateKeyPairSync('x25519').publicKey.export({ format: 'der', type: 'spki' });
    key.copy(other, other.indexOf(key.subarray(0, 4)));
    assert.match(of(requestSpec(other.toString('base64'))), /unknown public key type/);
    assert.match(of({ ...requestSpec(request), maxExpirationSeconds: 60 }), /\[3600, 7862400\]/);
  });

  it('is answered once, with a certificate that fits it', async () => {
    const request = await newRequest();
    const asked = create('PodCertificateRequest', requestSpec(request));
    assert.ok(asked.ok);
    const answered = (status: object, old = asked.object) =>
      refusal(prepareUpdate('PodCertificateRequest', old, { ...old, status }, 'status'));
    const status = await issued(request, 0);
    assert.equal(answered(status), '');
    assert.equal(answered(answer('Denied')), '');
    assert.match(answered(answer('Maybe')), /Unsupported value: "Maybe"/);
    assert.match(answered({ ...status, ...answer('Denied') }), /must be empty/);
    assert.match(answered(answer('Denied'), { ...asked.object, status }), /immutable/);
    assert.match(answered(await issued(await newRequest(), 0)), /not issued to the requested/);
    assert.match(answered(await issued(request, 0, 25 * HOUR_MS)), /lifetime must be/);
    assert.match(answered({ ...status, notAfter: timestamp(0) }), /status.notAfter: Invalid/);
    assert.match(answered({ ...status, beginRefreshAt: status.notAfter }), /at least 10 minutes/);
  });
});

describe('a projected volume', () => {
  const desired = { signerName: SIGNER, keyType: 'ED25519', keyPath: 'key' };
  const cases: readonly (readonly [object, RegExp])[] = [
    [{ podCertificate: desired }, /^$/],
    [{ podCertificate: {} }, /signerName: Required value/],
    [{ clusterTrustBundle: { name: 'a' } }, /path: Required value/],
    [{ podCertificate: { ...desired, maxExpirationSeconds: 3_599 } }, /must be >= 3600/],
    [{ podCertificate: { ...desired, maxExpirationSeconds: 7_862_401 } }, /must be <= 7862400/],
    [{ podCertificate: { ...desired, keyType: 'DSA' } }, /keyType: Unsupported value/],
    [{ podCertificate: { ...desired, keyPath: '' } }, /at least one of/],
    [
      { podCertificate: { ...desired, certificateChainPath: 'key' } },
      /conflicting duplicate paths/,
    ],
    [{ podCertificate: { ...desired, userAnnotations: { a: 'b' } } }, /domain-prefixed/],
    [{ clusterTrustBundle: { name: 'example.com:pods:a', path: 'ca' } }, /^$/],
    [{ clusterTrustBundle: { path: 'ca' } }, /either name or signerName/],
    [{ clusterTrustBundle: { name: 'a', signerName: SIGNER, path: 'ca' } }, /only one of/],
    [{ clusterTrustBundle: { name: 'a', path: '../ca' } }, /must not contain '..'/],
  ];
  for (const [source, expected] of cases) {
    it(`checks ${JSON.stringify(source)}`, () => {
      const volumes = [{ name: 'tls', projected: { sources: [source] } }];
      const spec = { containers: [{ name: 'a', image: 'a' }], volumes };
      assert.match(refusal(create('Pod', spec)), expected);
    });
  }
});
