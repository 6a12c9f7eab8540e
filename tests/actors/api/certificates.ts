// An authority, and certificates it signs, for tests on loopback.

import 'reflect-metadata';
import { webcrypto } from 'node:crypto';
import * as x509 from '@peculiar/x509';

const ALGORITHM = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' } as const;
const VALID_MS = 3_600_000;
const IP = /^[0-9.]+$|:/;

/** PEM texts. */
export interface Issued {
  readonly key: string;
  readonly certificate: string;
}

export interface TestAuthority {
  readonly certificate: string;
  readonly issue: (
    subject: string,
    use: 'server' | 'client',
    hosts?: string[],
    notAfter?: Date,
  ) => Promise<Issued>;
  /** For the key of somebody else's request; the chain, PEM. */
  readonly sign: (
    request: x509.Pkcs10CertificateRequest,
    hosts: readonly string[],
    notAfter: Date,
  ) => Promise<string>;
}

const pemOf = async (key: webcrypto.CryptoKey): Promise<string> => {
  const der = Buffer.from(await webcrypto.subtle.exportKey('pkcs8', key));
  return `-----BEGIN PRIVATE KEY-----\n${der.toString('base64')}\n-----END PRIVATE KEY-----\n`;
};

const validity = (): { notBefore: Date; notAfter: Date } => ({
  notBefore: new Date(Date.now() - VALID_MS),
  notAfter: new Date(Date.now() + VALID_MS),
});

const generate = async (): Promise<webcrypto.CryptoKeyPair> =>
  await webcrypto.subtle.generateKey(ALGORITHM, true, ['sign', 'verify']);

/** Without key ids, authorities of one name can be mistaken for each other. */
export async function createAuthority(
  name = 'CN=test-authority',
  hasKeyIds = true,
): Promise<TestAuthority> {
  x509.cryptoProvider.set(webcrypto as never);
  const keys = await generate();
  const keyId = hasKeyIds ? [await x509.SubjectKeyIdentifierExtension.create(keys.publicKey)] : [];
  const root = await x509.X509CertificateGenerator.createSelfSigned({
    name,
    ...validity(),
    keys: keys as never,
    signingAlgorithm: ALGORITHM,
    extensions: [new x509.BasicConstraintsExtension(true, 1, true), ...keyId],
  });
  let serial = 1;
  return {
    certificate: root.toString('pem'),
    issue: async (subject, use, hosts = [], notAfter = validity().notAfter) => {
      const own = await generate();
      const certificate = await x509.X509CertificateGenerator.create({
        serialNumber: (++serial).toString(16).padStart(2, '0'),
        subject,
        issuer: root.subject,
        ...validity(),
        notAfter,
        publicKey: own.publicKey as never,
        signingKey: keys.privateKey,
        signingAlgorithm: ALGORITHM,
        extensions: [
          ...(hasKeyIds ? [await x509.AuthorityKeyIdentifierExtension.create(root)] : []),
          new x509.ExtendedKeyUsageExtension([
            use === 'server' ? '1.3.6.1.5.5.7.3.1' : '1.3.6.1.5.5.7.3.2',
          ]),
          new x509.SubjectAlternativeNameExtension(
            hosts.map((value) => ({ type: IP.test(value) ? 'ip' : 'dns', value }) as const),
          ),
        ],
      });
      return { key: await pemOf(own.privateKey), certificate: certificate.toString('pem') };
    },
    sign: async ({ publicKey }, hosts, notAfter) => {
      const certificate = await x509.X509CertificateGenerator.create({
        serialNumber: (++serial).toString(16).padStart(2, '0'),
        subject: '',
        issuer: root.subject,
        ...validity(),
        notAfter,
        publicKey,
        signingKey: keys.privateKey,
        signingAlgorithm: ALGORITHM,
        extensions: [
          new x509.SubjectAlternativeNameExtension(
            hosts.map((value) => ({ type: 'dns', value }) as const),
          ),
        ],
      });
      return `${certificate.toString('pem')}\n${root.toString('pem')}\n`;
    },
  };
}
