// Adapter: reads the certificate authorities of this machine's trust store, which Node does not use by itself.

import { readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { rootCertificates } from 'node:tls';
import { orUndefined } from './errors.ts';

/** Where Debian, Red Hat, SUSE, and Alpine and macOS keep their bundle. */
const BUNDLES = [
  '/etc/ssl/certs/ca-certificates.crt',
  '/etc/pki/tls/certs/ca-bundle.crt',
  '/etc/ssl/ca-bundle.pem',
  '/etc/ssl/cert.pem',
];
const CERTIFICATE = /-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g;

let cached = { version: '', pem: '' };

const changedMs = (path: string): number => orUndefined(() => statSync(path).ctimeMs) ?? 0;

const certificatesIn = (path: string): readonly string[] =>
  orUndefined(() => readFileSync(path, 'latin1'))?.match(CERTIFICATE) ?? [];

/**
 * The system's bundle or SSL_CERT_FILE, with SSL_CERT_DIR and NODE_EXTRA_CA_CERTS, as PEM. A machine without a trust
 * store gets Node's list. Changes take effect at once.
 */
export function systemAuthorities(): string {
  const { SSL_CERT_FILE, SSL_CERT_DIR = '', NODE_EXTRA_CA_CERTS: extra = '' } = process.env;
  const bundle = SSL_CERT_FILE || (BUNDLES.find((path) => changedMs(path) > 0) ?? '');
  const directories = SSL_CERT_DIR.split(':');
  const version = [bundle, extra, ...directories]
    .map((path) => `${path} ${changedMs(path)}`)
    .join();
  if (version !== cached.version) {
    const files = directories.flatMap((path) =>
      (orUndefined(() => readdirSync(path)) ?? []).map((name) => join(path, name)),
    );
    const own = [bundle, ...files].flatMap(certificatesIn);
    const all = [...(own.length > 0 ? own : rootCertificates), ...certificatesIn(extra)];
    cached = { version, pem: [...new Set(all)].join('\n') };
  }
  return cached.pem;
}
