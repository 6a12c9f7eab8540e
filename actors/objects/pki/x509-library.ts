// Loads @peculiar/x509 when it is first needed, because it takes 14 MB of memory and most peers never use it.

import { webcrypto } from 'node:crypto';

export async function x509Library() {
  await import('reflect-metadata');
  const x509 = await import('@peculiar/x509');
  x509.cryptoProvider.set(webcrypto as never);
  return x509;
}
