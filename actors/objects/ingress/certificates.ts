// Reads the TLS certificates of hosts from Secrets. Pure.

import { createPrivateKey, X509Certificate } from 'node:crypto';
import type { Secret } from 'kubernetes-types/core/v1.d.ts';

const CERTIFICATE = /-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g;

type Read = { readonly pem: string } | { readonly problem: string };

/** Stored objects are immutable, so results can be cached by identity. */
const known = new WeakMap<object, Read>();

/**
 * The chain and key of a Secret of type `kubernetes.io/tls`, or the reason why it is invalid. Each Secret is parsed
 * once.
 */
export const pemOf = (secret: Readonly<Pick<Secret, 'data'>>): Read =>
  known.getOrInsertComputed(secret, () => read(secret));

function read({ data = {} }: Readonly<Pick<Secret, 'data'>>): Read {
  const [chain, key] = ['tls.crt', 'tls.key'].map((name) =>
    Buffer.from(data[name] ?? '', 'base64')
      .toString('latin1')
      .trim(),
  ) as [string, string];
  if (chain === '') return { problem: 'has no certificate in `tls.crt`' };
  if (key === '') return { problem: 'has no key in `tls.key`' };
  try {
    const found = (chain.match(CERTIFICATE) ?? [chain]).map((one) => new X509Certificate(one));
    const own = createPrivateKey(key);
    if (!found[0]!.checkPrivateKey(own)) {
      return { problem: 'has a key that does not belong to its certificate' };
    }
    // Re-encode the PEM: it may be surrounded by any text, and HAProxy treats whatever follows an empty line as
    // commands.
    return { pem: [...found, own.export({ type: 'pkcs8', format: 'pem' })].join('') };
  } catch {
    return { problem: 'has a certificate or a key that is not PEM' };
  }
}

/** The CA certificates in a Secret's `ca.crt`, as PEM; undefined if there are none, or one is invalid. */
export function authorityOf({ data = {} }: Readonly<Pick<Secret, 'data'>>): string | undefined {
  const text = Buffer.from(data['ca.crt'] ?? '', 'base64').toString('latin1');
  try {
    return (
      (text.match(CERTIFICATE) ?? []).map((one) => new X509Certificate(one)).join('') || undefined
    );
  } catch {
    return undefined;
  }
}
