// Encrypts (seals) and decrypts (opens) the text of a Secret: an adapter over Node's cryptography.
//
//   {"kind":"Secret","apiVersion":"v1","metadata":{…},"sealed":"KEY.BASE64"}
//
//   BASE64: salt (16) | compression flag, text | tag (16)
//
// Each text is encrypted by AES-256-GCM with its own key and nonce, derived from the salt, so no nonce is ever reused.
// The store key is authenticated too, so a Secret cannot be moved to another name. Names, labels and owners stay
// readable, because a peer that cannot decrypt a Secret must still find, count and delete it.

import { createCipheriv, createDecipheriv, createHmac, randomBytes } from 'node:crypto';
import { deflateRawSync, inflateRawSync } from 'node:zlib';
import type { Secret } from 'kubernetes-types/core/v1.d.ts';

export interface SecretKey {
  readonly id: string;
  /** 32 bytes. */
  readonly key: Uint8Array;
}

const KEY_BYTES = 32;
const SALT_BYTES = 16;
const NONCE_BYTES = 12;
const TAG_BYTES = 16;
/**
 * Longer texts are compressed. Their data is base64 already, and would not fit into the Raft log if encoded once more.
 */
const COMPRESSED_FROM_LENGTH = 4_096;
const PLAIN = Buffer.of(0);
const COMPRESSED = Buffer.of(1);
const INFO = 'skein secret 1';
const MARK = ',"sealed":"';

export const newSecretKey = (id: string): SecretKey => ({ id, key: randomBytes(KEY_BYTES) });

function derived({ key }: SecretKey, salt: Uint8Array) {
  const bytes = createHmac('sha512', key).update(INFO).update(salt).digest();
  return {
    key: bytes.subarray(0, KEY_BYTES),
    nonce: bytes.subarray(KEY_BYTES, KEY_BYTES + NONCE_BYTES),
  };
}

const aboutOf = (at: string, { id }: SecretKey): Buffer => Buffer.from(`${id}\0${at}`);

/** `text` is the object as JSON, and `at` its key in the store. */
export function sealSecret(text: string, at: string, secretKey: SecretKey): string {
  const salt = randomBytes(SALT_BYTES);
  const { key, nonce } = derived(secretKey, salt);
  const cipher = createCipheriv('aes-256-gcm', key, nonce).setAAD(aboutOf(at, secretKey));
  const isPacked = text.length >= COMPRESSED_FROM_LENGTH;
  const bare = isPacked ? deflateRawSync(text, { level: 1 }) : Buffer.from(text);
  const packing = cipher.update(isPacked ? COMPRESSED : PLAIN);
  const sealed = [salt, packing, cipher.update(bare), cipher.final()];
  const bytes = Buffer.concat([...sealed, cipher.getAuthTag()]);
  const start = JSON.stringify(shownOf(JSON.parse(text) as Secret));
  return `${start.slice(0, -1)}${MARK}${secretKey.id}.${bytes.toString('base64')}"}`;
}

/**
 * The fields that stay in plaintext. Annotations are left out, since kubectl keeps a copy of the whole object there.
 */
function shownOf({ kind, apiVersion, metadata = {} }: Secret): Secret {
  const { annotations: _annotations, managedFields: _fields, ...shown } = metadata;
  return { kind: kind!, apiVersion: apiVersion!, metadata: shown };
}

/** The id of the key that encrypted this text; undefined if the text is not encrypted. */
export function sealedWith(text: string): string | undefined {
  const mark = text.lastIndexOf(MARK);
  if (mark < 0) return undefined;
  const from = mark + MARK.length;
  return text.slice(from, text.indexOf('.', from));
}

/** Throws for a text that was tampered with, or sealed for another store key. */
export function openSecret(text: string, at: string, secretKey: SecretKey): string {
  const from = text.lastIndexOf(MARK) + MARK.length + secretKey.id.length + 1;
  const bytes = Buffer.from(text.slice(from, -2), 'base64');
  const { key, nonce } = derived(secretKey, bytes.subarray(0, SALT_BYTES));
  const end = bytes.length - TAG_BYTES;
  const decipher = createDecipheriv('aes-256-gcm', key, nonce)
    .setAAD(aboutOf(at, secretKey))
    .setAuthTag(bytes.subarray(end));
  const sealed = decipher.update(bytes.subarray(SALT_BYTES, end));
  const plain = Buffer.concat([sealed, decipher.final()]);
  const bare = plain.subarray(1);
  return (plain[0] === COMPRESSED[0] ? inflateRawSync(bare) : bare).toString();
}
