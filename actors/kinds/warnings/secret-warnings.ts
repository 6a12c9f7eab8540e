// Warns of a TLS Secret whose certificate and key do not belong together, in the words of Go's crypto/tls. Pure.

import { createPrivateKey, X509Certificate } from 'node:crypto';
import type { Secret } from 'kubernetes-types/core/v1.d.ts';
import { orUndefined } from '../../../runtime/index.ts';
import type { Warnings } from './deprecated-names.ts';

const BLOCK = /-----BEGIN ([^\n-]*)-----\r?\n[\s\S]*?\r?\n-----END \1-----/g;

interface Block {
  readonly type: string;
  readonly text: string;
}

const blocksIn = (data: string | undefined): readonly Block[] =>
  [
    ...Buffer.from(data ?? '', 'base64')
      .toString('latin1')
      .matchAll(BLOCK),
  ].map(([text, type]) => ({ type: type!, text }));

const isKey = ({ type }: Block): boolean => type === 'PRIVATE KEY' || type.endsWith(' PRIVATE KEY');

const namesOf = (blocks: readonly Block[]): string =>
  `[${blocks.map(({ type }) => type).join(' ')}]`;

function missingCertificate(blocks: readonly Block[]): string {
  if (blocks.length === 0) return 'failed to find any PEM data in certificate input';
  if (blocks.length === 1 && isKey(blocks[0]!)) {
    return 'failed to find certificate PEM data in certificate input, but did find a private key; PEM inputs may have been switched';
  }
  return `failed to find "CERTIFICATE" PEM block in certificate input after skipping PEM blocks of the following types: ${namesOf(blocks)}`;
}

function missingKey(blocks: readonly Block[]): string {
  if (blocks.length === 0) return 'failed to find any PEM data in key input';
  if (blocks.length === 1 && blocks[0]!.type === 'CERTIFICATE') {
    return 'found a certificate rather than a key in the PEM for the private key';
  }
  return `failed to find PEM block with type ending in "PRIVATE KEY" in key input after skipping PEM blocks of the following types: ${namesOf(blocks)}`;
}

/** Undefined if certificate and key fit. */
function pairProblem(certificates: readonly Block[], keys: readonly Block[]): string | undefined {
  const leaf = certificates.find(({ type }) => type === 'CERTIFICATE');
  if (leaf === undefined) return `tls: ${missingCertificate(certificates)}`;
  const keyBlock = keys.find(isKey);
  if (keyBlock === undefined) return `tls: ${missingKey(keys)}`;
  const certificate = orUndefined(() => new X509Certificate(leaf.text));
  if (certificate === undefined) return 'x509: malformed certificate';
  const key = orUndefined(() => createPrivateKey(keyBlock.text));
  if (key === undefined) return 'tls: failed to parse private key';
  if (certificate.publicKey.asymmetricKeyType !== key.asymmetricKeyType) {
    return 'tls: private key type does not match public key type';
  }
  return certificate.checkPrivateKey(key)
    ? undefined
    : 'tls: private key does not match public key';
}

export function secretWarnings({ type, data = {} }: Readonly<Secret>): Warnings {
  if (type !== 'kubernetes.io/tls') return [];
  const problem = pairProblem(blocksIn(data['tls.crt']), blocksIn(data['tls.key']));
  return problem === undefined ? [] : [problem];
}
