// Ed25519 keys and signatures, and hashes, from Node's OpenSSL. Keys are passed as raw bytes.

import {
  createHash,
  createPrivateKey,
  createPublicKey,
  randomBytes,
  sign,
  timingSafeEqual,
  verify,
  type KeyObject,
} from 'node:crypto';
import { bufferOf } from '../../runtime/index.ts';

/** PKCS#8 wrapper of a raw Ed25519 key (RFC 8410 section 10). */
const PKCS8_PREFIX = Buffer.from('302e020100300506032b657004220420', 'hex');

/** The size of a seed and of a public key. */
export const ED25519_KEY_BYTES = 32;

export interface SigningKey {
  /** The secret seed: 32 bytes. */
  readonly seed: Uint8Array;
  readonly publicKey: Uint8Array;
}

/** Makes a new key from the operating system's randomness. */
export function generateSigningKey(): SigningKey {
  return signingKeyFrom(randomBytes(ED25519_KEY_BYTES));
}

export function signingKeyFrom(seed: Uint8Array): SigningKey {
  const jwk = createPublicKey(privateKey(seed)).export({ format: 'jwk' });
  return { seed, publicKey: Buffer.from(jwk.x!, 'base64url') };
}

export function signEd25519(seed: Uint8Array, bytes: Uint8Array): Uint8Array {
  return signerOf(seed)(bytes);
}

/** Makes a function that signs many times with one key, which is parsed only once. */
export function signerOf(seed: Uint8Array): (bytes: Uint8Array) => Uint8Array {
  const key = privateKey(seed);
  return (bytes) => sign(null, bytes, key);
}

/** Also false for a malformed key or signature. */
export function verifyEd25519(
  publicKey: Uint8Array,
  bytes: Uint8Array,
  signature: Uint8Array,
): boolean {
  return verifierOf(publicKey)?.(bytes, signature) ?? false;
}

/** Checks a signature with the verifier's key. Also false for a malformed signature. */
export type Verifier = (bytes: Uint8Array, signature: Uint8Array) => boolean;

/** Makes a function that checks many signatures by one key, which is parsed only once. Undefined for a malformed key. */
export function verifierOf(publicKey: Uint8Array): Verifier | undefined {
  if (publicKey.length !== ED25519_KEY_BYTES) return undefined;
  // The key is imported as JWK, since OpenSSL 3 takes nine times as long to parse the same key from DER.
  const x = bufferOf(publicKey).toString('base64url');
  try {
    const key = createPublicKey({ key: { kty: 'OKP', crv: 'Ed25519', x }, format: 'jwk' });
    return (bytes, signature) => signature.length === 64 && checked(key, bytes, signature);
  } catch {
    // OpenSSL refuses the key, so no signature is valid for it.
    return undefined;
  }
}

function checked(key: KeyObject, bytes: Uint8Array, signature: Uint8Array): boolean {
  try {
    return verify(null, bytes, key, signature);
  } catch {
    // OpenSSL throws for points that are not on the curve; no signature is valid for such a key.
    return false;
  }
}

export function sha256(bytes: Uint8Array): Uint8Array {
  return createHash('sha256').update(bytes).digest();
}

/** Compares in constant time, so that an attacker learns nothing from the duration. */
export function sameSecret(one: Uint8Array, other: Uint8Array): boolean {
  return one.length === other.length && timingSafeEqual(one, other);
}

/** Parsed keys are cached, since OpenSSL 3 takes ten times as long to parse a key as to sign. */
const privateKeys = new WeakMap<Uint8Array, KeyObject>();

function privateKey(seed: Uint8Array): KeyObject {
  return privateKeys.getOrInsertComputed(seed, () => {
    const der = Buffer.concat([PKCS8_PREFIX, seed]);
    return createPrivateKey({ key: der, format: 'der', type: 'pkcs8' });
  });
}
