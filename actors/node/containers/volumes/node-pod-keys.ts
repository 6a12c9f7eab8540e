// Adapter over node:crypto and @peculiar/x509: generates the keys of pods, each with a certificate signing request.

import { KeyObject, webcrypto } from 'node:crypto';
import type { KeyType } from '../../../kinds/certificates/certificate-kinds.ts';
import { x509Library } from '../../../objects/pki/x509-library.ts';
import type { PodKey } from './pod-certificates.ts';

const hash = 'SHA-256';
/** 65,537. */
const publicExponent = Uint8Array.of(1, 0, 1);

const rsa = (modulusLength: number) => ({
  name: 'RSASSA-PKCS1-v1_5',
  modulusLength,
  publicExponent,
  hash,
});
const ecdsa = (namedCurve: string) => ({ name: 'ECDSA', namedCurve, hash });

const ALGORITHMS: Readonly<Record<KeyType, webcrypto.Algorithm>> = {
  RSA3072: rsa(3_072),
  RSA4096: rsa(4_096),
  ECDSAP256: ecdsa('P-256'),
  ECDSAP384: ecdsa('P-384'),
  ECDSAP521: ecdsa('P-521'),
  ED25519: { name: 'Ed25519' },
};

export async function createPodKey(type: KeyType): Promise<PodKey> {
  const signingAlgorithm = ALGORITHMS[type];
  const made = await webcrypto.subtle.generateKey(signingAlgorithm, true, ['sign', 'verify']);
  const keys = made as webcrypto.CryptoKeyPair;
  const { Pkcs10CertificateRequestGenerator } = await x509Library();
  const request = await Pkcs10CertificateRequestGenerator.create({ keys, signingAlgorithm });
  return {
    key: KeyObject.from(keys.privateKey).export({ format: 'pem', type: 'pkcs8' }),
    request: request.toString('base64'),
  };
}
