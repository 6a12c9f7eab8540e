// Makes the keys of pods, each with a request for a certificate: an adapter over node:crypto.

import { generateKeyPair, sign } from 'node:crypto';
import type { KeyPairKeyObjectResult } from 'node:crypto';
import { promisify } from 'node:util';
import type { KeyType } from '../../../kinds/certificates/certificate-kinds.ts';
import type { PodKey } from './pod-certificates.ts';

const generate = promisify(generateKeyPair);

interface Scheme {
  readonly create: () => Promise<KeyPairKeyObjectResult>;
  readonly hash: string | null;
  /** The name of the signature's algorithm: DER, in hex. */
  readonly algorithm: string;
}

const rsa = (modulusLength: number): Scheme => ({
  create: () => generate('rsa', { modulusLength }),
  hash: 'sha256',
  algorithm: '300d06092a864886f70d01010b0500',
});
const ecdsa = (namedCurve: string): Scheme => ({
  create: () => generate('ec', { namedCurve }),
  hash: 'sha256',
  algorithm: '300a06082a8648ce3d040302',
});

const SCHEMES: Readonly<Record<KeyType, Scheme>> = {
  RSA3072: rsa(3_072),
  RSA4096: rsa(4_096),
  ECDSAP256: ecdsa('P-256'),
  ECDSAP384: ecdsa('P-384'),
  ECDSAP521: ecdsa('P-521'),
  ED25519: { create: () => generate('ed25519', {}), hash: null, algorithm: '300506032b6570' },
};

const [INTEGER, BIT_STRING, SEQUENCE, ATTRIBUTES] = [0x02, 0x03, 0x30, 0xa0];
const ZERO = Buffer.of(0);

/** An element of DER, of less than 64 KiB. */
function element(tag: number, ...parts: readonly Uint8Array[]): Buffer {
  const content = Buffer.concat(parts);
  const { length } = content;
  const long = length < 0x100 ? [0x81, length] : [0x82, length >> 8, length & 0xff];
  return Buffer.concat([Buffer.of(tag, ...(length < 0x80 ? [length] : long)), content]);
}

export async function createPodKey(type: KeyType): Promise<PodKey> {
  const { create, hash, algorithm } = SCHEMES[type];
  const { publicKey, privateKey } = await create();
  const key = publicKey.export({ format: 'der', type: 'spki' });
  const said = element(
    SEQUENCE,
    element(INTEGER, ZERO),
    element(SEQUENCE),
    key,
    element(ATTRIBUTES),
  );
  const signature = element(BIT_STRING, ZERO, sign(hash, said, privateKey));
  return {
    key: privateKey.export({ format: 'pem', type: 'pkcs8' }).toString(),
    request: element(SEQUENCE, said, Buffer.from(algorithm, 'hex'), signature).toString('base64'),
  };
}
