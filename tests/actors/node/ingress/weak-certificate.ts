// A certificate with an RSA key of 1,024 bits.

import 'reflect-metadata';
import { createPrivateKey, webcrypto } from 'node:crypto';
import { Pkcs10CertificateRequestGenerator } from '@peculiar/x509';
import type { Issued, TestAuthority } from '../../api/certificates.ts';

/** Node accepts such a short key, and the proxy does not. */
export async function weakCertificate(authority: TestAuthority): Promise<Issued> {
  const algorithm = {
    name: 'RSASSA-PKCS1-v1_5',
    hash: 'SHA-256',
    modulusLength: 1_024,
    publicExponent: new Uint8Array([1, 0, 1]),
  };
  const keys = await webcrypto.subtle.generateKey(algorithm, true, ['sign', 'verify']);
  const request = await Pkcs10CertificateRequestGenerator.create({
    name: 'CN=weak',
    keys: keys as never,
    signingAlgorithm: algorithm,
  });
  const certificate = await authority.sign(request, ['w.org'], new Date(Date.now() + 3_600_000));
  const der = Buffer.from(await webcrypto.subtle.exportKey('pkcs8', keys.privateKey));
  const key = createPrivateKey({ key: der, format: 'der', type: 'pkcs8' });
  return { certificate, key: key.export({ type: 'pkcs8', format: 'pem' }) };
}
