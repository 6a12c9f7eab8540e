// Keys of a link's datagrams and their encryption: HKDF-SHA256 and AES-256-GCM, from Node's OpenSSL.
//
// AES-256-GCM is the fastest cipher available: it encrypts 250 bytes in 3.5 and decrypts them in 3.1 microseconds.
// ChaCha20-Poly1305 takes 3.9 and 3.5. Most of the time is spent on creating the cipher object.

import { createCipheriv, createDecipheriv, createSecretKey, hkdfSync } from 'node:crypto';
import type { KeyObject } from 'node:crypto';
import { lengthPrefixed } from '../identity/token.ts';
import type { PeerId } from '../transport.ts';

const PURPOSE = 'skein-datagram/1';
const CIPHER = 'aes-256-gcm';
const KEY_BYTES = 32;
const SALT_BYTES = 8;
const NONCE_BYTES = 12;

/** The size of the random secret that each side adds to the keys of a link. */
export const SECRET_BYTES = 32;

/** Identifies the receiver's session, so that it need not try its keys. */
export const SESSION_ID_BYTES = 8;

export const TAG_BYTES = 16;

/** One side's contribution to the keys of a link; both sides know both contributions. */
export interface Contribution {
  readonly peer: PeerId;
  /** SECRET_BYTES long, new for each link, and sent only over that link. */
  readonly secret: Uint8Array;
}

/** The keys for one direction: one side encrypts with them, the other decrypts. */
export interface DirectionKeys {
  readonly sessionId: Uint8Array;
  readonly key: KeyObject;
  /** The first part of each nonce; the counter is the second. */
  readonly salt: Uint8Array;
}

export interface LinkKeys {
  readonly out: DirectionKeys;
  readonly in: DirectionKeys;
}

/** Both sides derive the same keys: `out` on one side is `in` on the other. */
export function deriveLinkKeys(own: Contribution, other: Contribution): LinkKeys {
  const direction = (from: PeerId, to: PeerId): DirectionKeys => {
    const length = KEY_BYTES + SALT_BYTES + SESSION_ID_BYTES;
    const bytes = linkSecret(own, other, [PURPOSE, from, to], length);
    return {
      key: createSecretKey(bytes.subarray(0, KEY_BYTES)),
      salt: bytes.subarray(KEY_BYTES, KEY_BYTES + SALT_BYTES),
      sessionId: bytes.subarray(KEY_BYTES + SALT_BYTES),
    };
  };
  return { out: direction(own.peer, other.peer), in: direction(other.peer, own.peer) };
}

/** Bytes that only the two ends of a link can derive, different for each purpose. */
export function linkSecret(
  own: Contribution,
  other: Contribution,
  purpose: readonly string[],
  length: number,
): Buffer {
  const [first, second] = own.peer < other.peer ? [own, other] : [other, own];
  const secret = Buffer.concat([first.secret, second.secret]);
  const info = lengthPrefixed(purpose.map((part) => Buffer.from(part)));
  return Buffer.from(hkdfSync('sha256', secret, Buffer.alloc(0), info, length));
}

/** Returns ciphertext and tag. Never use a counter twice with the same keys. */
export function encrypt(
  keys: DirectionKeys,
  counter: number,
  header: Uint8Array,
  plain: Uint8Array,
): Uint8Array {
  const cipher = createCipheriv(CIPHER, keys.key, nonceOf(keys, counter));
  cipher.setAAD(header);
  const sealed = cipher.update(plain);
  cipher.final();
  return Buffer.concat([sealed, cipher.getAuthTag()]);
}

/** Undefined when the datagram was changed or encrypted with other keys. */
export function decrypt(
  keys: DirectionKeys,
  counter: number,
  header: Uint8Array,
  sealed: Uint8Array,
): Uint8Array | undefined {
  const tagAt = sealed.length - TAG_BYTES;
  const decipher = createDecipheriv(CIPHER, keys.key, nonceOf(keys, counter));
  decipher.setAAD(header);
  decipher.setAuthTag(sealed.subarray(tagAt));
  const plain = decipher.update(sealed.subarray(0, tagAt));
  try {
    decipher.final();
    return plain;
  } catch {
    // The tag does not match; OpenSSL gives no further reason.
    return undefined;
  }
}

function nonceOf({ salt }: DirectionKeys, counter: number): Uint8Array {
  const nonce = Buffer.alloc(NONCE_BYTES);
  nonce.set(salt);
  nonce.writeUInt32BE(counter, SALT_BYTES);
  return nonce;
}
