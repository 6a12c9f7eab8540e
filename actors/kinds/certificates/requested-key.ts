// Extracts the public key of a pod's certificate request, if its type is allowed and the request is signed with it.

import { createPublicKey, verify, type KeyObject } from 'node:crypto';
import { orUndefined } from '../../../runtime/index.ts';
import { requestParts, type RequestParts } from './request-shape.ts';

const CURVES = ['prime256v1', 'secp384r1', 'secp521r1'];
const MODULUS_BITS = [3_072, 4_096];
const HASHES = ['sha256', 'sha384', 'sha512'];
/** OpenSSL's numbers for PKCS #1 and PSS. */
const RSA_PADDINGS = [1, 6];

/** `request` is PKCS #10 as DER, in base64. Returns an error message as a string if the request is invalid. */
export function requestedKey(request: string): KeyObject | string {
  const parts = requestParts(Buffer.from(request, 'base64'));
  const key = typeof parts === 'string' ? undefined : keyOf(parts);
  if (typeof parts === 'string' || key === undefined) return 'must be a valid PKCS#10 CSR';
  return kindProblem(key) ?? (isSignedBy(key, parts) ? key : 'invalid signature');
}

function keyOf({ key }: RequestParts): KeyObject | undefined {
  return orUndefined(() => createPublicKey({ key: Buffer.from(key), format: 'der', type: 'spki' }));
}

function kindProblem({ asymmetricKeyType, asymmetricKeyDetails }: KeyObject): string | undefined {
  const { namedCurve = '', modulusLength = 0 } = asymmetricKeyDetails ?? {};
  if (asymmetricKeyType === 'ed25519') return undefined;
  if (asymmetricKeyType === 'ec') {
    return CURVES.includes(namedCurve)
      ? undefined
      : 'elliptic public keys must use curve P256, P384, or P521';
  }
  if (asymmetricKeyType === 'rsa') {
    return MODULUS_BITS.includes(modulusLength)
      ? undefined
      : 'RSA keys must have modulus size 3072 or 4096';
  }
  return 'unknown public key type; supported types are Ed25519, ECDSA, and RSA';
}

/** A signature by any common algorithm proves possession of the private key. */
function isSignedBy(key: KeyObject, { signed, signature }: RequestParts): boolean {
  if (key.asymmetricKeyType === 'ed25519') return verify(null, signed, key, signature);
  const keyOptions =
    key.asymmetricKeyType === 'rsa' ? RSA_PADDINGS.map((padding) => ({ key, padding })) : [{ key }];
  return keyOptions.some((keyOption) =>
    HASHES.some((hash) => verify(hash, signed, keyOption, signature)),
  );
}
