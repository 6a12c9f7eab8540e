// Signs the API's serving and client certificates: an adapter over @peculiar/x509.

import { sign as signBytes, verify as verifyBytes, webcrypto, X509Certificate } from 'node:crypto';
import type { KeyObject } from 'node:crypto';
import { isIP } from 'node:net';

import { failed, ok, SkeinError, type Result } from '../../../runtime/index.ts';
import { createBoundedCache } from '../../values/bounded-cache.ts';
import type { PublicPoint } from '../../objects/pki/account-claims.ts';
import { CLUSTER_DOMAIN } from '../../objects/routing/cluster-addresses.ts';
import { LOGIN_ORGANIZATION } from '../../objects/users/credentials.ts';
import { x509Library } from '../../objects/pki/x509-library.ts';

/** ECDSA P-256, which browsers, Go and Node all accept. */
const algorithm = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' } as const;

/** A certificate and its private key, PEM. */
export interface KeyedCertificate {
  readonly certificate: string;
  readonly key: string;
}

export interface Validity {
  /** Milliseconds since the Unix epoch. */
  readonly notBeforeMs: number;
  readonly notAfterMs: number;
}

/** The period of a certificate that must be renewed at once. */
export const LONG_EXPIRED: Validity = { notBeforeMs: 0, notAfterMs: 86_400_000 };

/** The user of a client certificate, as in Kubernetes: CN is the user name, and each O is a group. */
export interface ClientSubject {
  readonly user: string;
  readonly groups: readonly string[];
}

/**
 * The earliest plausible time: a clock that shows a time before this program was written is wrong. Machines without a
 * clock battery boot in the past.
 */
export const WRITTEN_MS = Date.UTC(2026, 0, 1);

/**
 * A validity period from now for `lifetimeMs` that tolerates a signer's clock that is ahead by half the lifetime, or
 * years behind. The verifier may have the right time, and the signer's clock may be corrected later. The certificate
 * then stays valid, and is renewed.
 */
export const validity = (nowMs: number, lifetimeMs: number): Validity => ({
  notBeforeMs: Math.max(0, nowMs - lifetimeMs / 2),
  notAfterMs: Math.max(nowMs, WRITTEN_MS) + lifetimeMs,
});

/** How often the cluster's authority had been rotated before it got this certificate (PEM). */
export const generationOf = (authority: string): number =>
  Number(/^CN=skein-.*\.(\d+)$/m.exec(new X509Certificate(authority).subject)?.[1] ?? 0);

/** Whether this authority has signed the certificate; both PEM. */
export const isSignedBy = (certificate: string, authority: string): boolean =>
  new X509Certificate(certificate).verify(new X509Certificate(authority).publicKey);

/** Whether both certificates (PEM) have the same key. */
export const isSameAuthority = (one: string, other: string): boolean =>
  one === other || Buffer.compare(apiKeyOf(one), apiKeyOf(other)) === 0;

/** Whether a serving certificate (PEM) is valid for this host name or address. */
export function isForHost(certificate: string, host: string): boolean {
  const parsed = new X509Certificate(certificate);
  return (isIP(host) === 0 ? parsed.checkHost(host) : parsed.checkIP(host)) !== undefined;
}

/** Whether a certificate (PEM) has this common name, which names a user or an authority. */
export const isFor = (certificate: string, name: string): boolean =>
  new X509Certificate(certificate).subject.split('\n').includes(`CN=${name}`);

/** The lifetime of a certificate (PEM). Throws when it is invalid. */
export function periodOf(certificate: string): Validity {
  const { validFrom, validTo } = new X509Certificate(certificate);
  return { notBeforeMs: Date.parse(validFrom), notAfterMs: Date.parse(validTo) };
}

const newKeys = () => webcrypto.subtle.generateKey(algorithm, true, ['sign', 'verify']);

async function keyToPem(key: webcrypto.CryptoKey): Promise<string> {
  const der = Buffer.from(await webcrypto.subtle.exportKey('pkcs8', key));
  const lines = der.toString('base64').match(/.{1,64}/g)!;
  return `-----BEGIN PRIVATE KEY-----\n${lines.join('\n')}\n-----END PRIVATE KEY-----\n`;
}

function keyFromPem(pem: string): Promise<webcrypto.CryptoKey> {
  const der = Buffer.from(pem.replace(/-----[^-]+-----|\s/g, ''), 'base64');
  return webcrypto.subtle.importKey('pkcs8', der, algorithm, true, ['sign']);
}

/** Escapes the characters that have a meaning in a distinguished name (RFC 4514). */
const escaped = (text: string): string => text.replace(/[\\",+<>;=#]/g, (sign) => `\\${sign}`);

const times = ({ notBeforeMs, notAfterMs }: Validity) => ({
  notBefore: new Date(notBeforeMs),
  notAfter: new Date(notAfterMs),
});

/** Creates a new self-signed authority for the API of `cluster`. Its name includes its generation. */
export async function createApiAuthority(
  cluster: string,
  period: Validity,
  generation = 0,
): Promise<KeyedCertificate> {
  const keys = await newKeys();
  const suffix = generation === 0 ? '' : `.${generation}`;
  const name = `CN=skein-${escaped(cluster)}${suffix}`;
  const certificate = await selfSigned(name, keys, period);
  return { certificate, key: await keyToPem(keys.privateKey) };
}

/**
 * The same authority with a new validity period. Its earlier signatures stay valid, and a client with the old
 * certificate trusts new signatures until that certificate expires.
 */
export async function prolongApiAuthority(
  { certificate, key }: KeyedCertificate,
  period: Validity,
): Promise<KeyedCertificate> {
  const x509 = await x509Library();
  const { subject, publicKey } = new x509.X509Certificate(certificate);
  const keys = { privateKey: await keyFromPem(key), publicKey: await publicKey.export() };
  return { certificate: await selfSigned(subject, keys, period), key };
}

async function selfSigned(
  name: string,
  keys: webcrypto.CryptoKeyPair,
  period: Validity,
): Promise<string> {
  const x509 = await x509Library();
  const certificate = await x509.X509CertificateGenerator.createSelfSigned({
    name,
    keys,
    signingAlgorithm: algorithm,
    ...times(period),
    extensions: [
      new x509.BasicConstraintsExtension(true, 0, true),
      new x509.KeyUsagesExtension(
        x509.KeyUsageFlags.keyCertSign | x509.KeyUsageFlags.cRLSign,
        true,
      ),
      await x509.SubjectKeyIdentifierExtension.create(keys.publicKey),
    ],
  });
  return pem(certificate);
}

const pem = (certificate: { toString(format: 'pem'): string }): string =>
  `${certificate.toString('pem')}\n`;

/** The public key of a certificate (SubjectPublicKeyInfo, DER), whose hash a join token contains. */
export const apiKeyOf = (certificate: string): Uint8Array =>
  new X509Certificate(certificate).publicKey.export({ type: 'spki', format: 'der' });

/** Signs with ES256 (RFC 7518 section 3.4) and the authority's own key. */
export const signEs256 = (authority: KeyedCertificate, bytes: Uint8Array): Uint8Array =>
  signBytes('sha256', bytes, { key: authority.key, dsaEncoding: 'ieee-p1363' });

/**
 * The size of the cache of authority keys, which are few. Parsing a certificate takes longer than verifying a pod's
 * token with its key.
 */
const KEYS_LIMIT = 8;
const authorityKeys = createBoundedCache<KeyObject>(KEYS_LIMIT);

/** Verifies an ES256 signature with the authority's certificate (PEM). */
export const verifyEs256 = (
  certificate: string,
  bytes: Uint8Array,
  signature: Uint8Array,
): boolean => {
  const key = authorityKeys.get(certificate) ?? new X509Certificate(certificate).publicKey;
  authorityKeys.set(certificate, key);
  return verifyBytes('sha256', bytes, { key, dsaEncoding: 'ieee-p1363' }, signature);
};

/** The public key of a certificate, as a point on its curve. */
export function pointOf(certificate: string): PublicPoint {
  const { x = '', y = '' } = new X509Certificate(certificate).publicKey.export({ format: 'jwk' });
  return { x, y };
}

/** Makes a key and a PKCS#10 request that proves its possession. The private key never leaves this peer. */
export async function createRequest(
  name: string,
): Promise<{ readonly request: string; readonly key: string }> {
  const x509 = await x509Library();
  const keys = await newKeys();
  const request = await x509.Pkcs10CertificateRequestGenerator.create({
    name: `CN=${escaped(name)}`,
    keys,
    signingAlgorithm: algorithm,
  });
  return { request: `${request.toString('pem')}\n`, key: await keyToPem(keys.privateKey) };
}

/** Host names that are valid for every peer's API, besides its own. */
const everyPeersNames = [
  'localhost',
  'kubernetes',
  'kubernetes.default',
  'kubernetes.default.svc',
  `kubernetes.default.svc.${CLUSTER_DOMAIN}`,
  '127.0.0.1',
  '::1',
];

/** Signs a peer's request for a serving certificate for `hosts`. Throws when the request's signature is invalid. */
export async function signServing(
  authority: KeyedCertificate,
  request: string,
  name: string,
  hosts: readonly string[],
  period: Validity,
): Promise<string> {
  const x509 = await x509Library();
  const asked = new x509.Pkcs10CertificateRequest(request);
  if (!(await asked.verify())) throw new Error('the certificate request is not signed by its key');
  const all = [...new Set([name, ...everyPeersNames, ...hosts])].filter((host) => host !== '');
  return sign(
    authority,
    `CN=system:peer:${escaped(name)}, O=system:peers`,
    asked.publicKey,
    period,
    [
      new x509.ExtendedKeyUsageExtension([
        x509.ExtendedKeyUsage.serverAuth,
        x509.ExtendedKeyUsage.clientAuth,
      ]),
      new x509.SubjectAlternativeNameExtension(
        all.map((host) => ({ type: isIP(host) === 0 ? 'dns' : 'ip', value: host }) as const),
      ),
    ],
  );
}

/** Makes a client certificate with a new key. */
export async function issueClient(
  authority: KeyedCertificate,
  subject: ClientSubject,
  period: Validity,
): Promise<KeyedCertificate> {
  const { request, key } = await createRequest(subject.user);
  return { key, certificate: await signClient(authority, request, subject, period) };
}

/** Makes a key and a self-signed certificate without an end (RFC 5280, section 4.1.2.5), which a login pins. */
export async function createLoginCertificate(name: string): Promise<KeyedCertificate> {
  const x509 = await x509Library();
  const keys = await newKeys();
  const certificate = await x509.X509CertificateGenerator.createSelfSigned({
    name: `CN=${escaped(name)}, O=${LOGIN_ORGANIZATION}`,
    keys,
    signingAlgorithm: algorithm,
    notBefore: new Date(0),
    notAfter: new Date('9999-12-31T23:59:59Z'),
  });
  return { certificate: pem(certificate), key: await keyToPem(keys.privateKey) };
}

/** Signs a request for a client certificate. Throws when the request's signature is invalid. */
export async function signClient(
  authority: KeyedCertificate,
  request: string,
  subject: ClientSubject,
  period: Validity,
): Promise<string> {
  const x509 = await x509Library();
  const asked = new x509.Pkcs10CertificateRequest(request);
  if (!(await asked.verify())) throw new Error('the certificate request is not signed by its key');
  const groups = subject.groups.map((group) => `, O=${escaped(group)}`).join('');
  return sign(authority, `CN=${escaped(subject.user)}${groups}`, asked.publicKey, period, [
    new x509.ExtendedKeyUsageExtension([x509.ExtendedKeyUsage.clientAuth]),
  ]);
}

/** The user in a request (PEM): CN is the name, each O a group. Errors: invalid. */
export async function subjectOf(request: string): Promise<Result<ClientSubject>> {
  const x509 = await x509Library();
  try {
    const { subjectName } = new x509.Pkcs10CertificateRequest(request);
    const [user = ''] = subjectName.getField('CN');
    return ok({ user, groups: subjectName.getField('O') });
  } catch (error) {
    const reason = error instanceof Error ? error.message : String(error);
    return failed(new SkeinError('invalid', `the request cannot be read: ${reason}`));
  }
}

type Library = Awaited<ReturnType<typeof x509Library>>;

async function sign(
  authority: KeyedCertificate,
  subject: string,
  publicKey: InstanceType<Library['PublicKey']>,
  period: Validity,
  extensions: InstanceType<Library['Extension']>[],
): Promise<string> {
  const x509 = await x509Library();
  const issuer = new x509.X509Certificate(authority.certificate);
  const certificate = await x509.X509CertificateGenerator.create({
    subject,
    issuer: issuer.subject,
    publicKey,
    signingKey: await keyFromPem(authority.key),
    signingAlgorithm: algorithm,
    ...times(period),
    extensions: [
      new x509.BasicConstraintsExtension(false, undefined, true),
      new x509.KeyUsagesExtension(x509.KeyUsageFlags.digitalSignature, true),
      await x509.AuthorityKeyIdentifierExtension.create(issuer),
      ...extensions,
    ],
  });
  return pem(certificate);
}
